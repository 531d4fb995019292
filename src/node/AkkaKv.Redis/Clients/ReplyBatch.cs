using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Collects the replies of a pipeline, so that they share a system call.</summary>
internal sealed class ReplyBatch(ClientOutput output)
{
    private readonly List<Reply> _replies = [];
    private int _bytes;

    public ValueTask AddAsync(Reply reply)
    {
        if (reply.Bytes.Length >= ClientOutput.PieceBytes && _replies.Count > 0)
            return AddLargeAsync(reply);
        _replies.Add(reply);
        _bytes += reply.Bytes.Length;
        return _bytes < ClientOutput.PieceBytes ? default : new ValueTask(FlushAsync());
    }

    public Task FlushAsync()
    {
        Reply all = Reply.Join(_replies);
        _replies.Clear();
        _bytes = 0;
        return all.Bytes.IsEmpty ? Task.CompletedTask : output.WriteAsync(all);
    }

    // Joining it with the earlier replies would copy it.
    private async ValueTask AddLargeAsync(Reply reply)
    {
        await FlushAsync();
        await output.WriteAsync(reply);
    }
}
