using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Publishes the messages of a transaction that runs for the client of another node. See ADR 121.</summary>
/// <remarks>
/// The executor sends them after the commit. If the client's node learns of that commit only from the decision record, it sends them too.
/// Each message has a random id, by which a node delivers it once.
/// </remarks>
internal sealed class CommittedMessages
{
    private const string Call = "publish.once";

    // No reply of RESP begins with it.
    private const byte PackedMark = 0;

    // A node remembers between this many ids and twice as many, in at most 6 MiB.
    private const int IdsMin = 1 << 17;

    private readonly PeerNodes _peers;
    private readonly Subscriptions _own;
    private readonly Lock _lock = new();
    private HashSet<long> _recent = [];
    private HashSet<long> _older = [];

    public CommittedMessages(PeerNodes peers, Subscriptions own)
    {
        (_peers, _own) = (peers, own);
        peers.Serve(Call, 5, call => [Request.Digits(Deliver(call))]);
    }

    /// <summary>Gives a PUBLISH or an SPUBLISH its id.</summary>
    public static Request CallOf(Request publish)
    {
        TopicKind kind = publish.Name == "publish" ? TopicKind.Channel : TopicKind.Shard;
        return Request.Of(Call, Request.Digits(Random.Shared.NextInt64()), Request.Digits((int)kind), publish[1], publish[2]);
    }

    /// <summary>A transaction's reply with its messages, as the client's node gets them before the commit.</summary>
    public static Reply Pack(Reply reply, IEnumerable<Request> calls)
    {
        List<byte> packed = [PackedMark, .. Reply.Array(Reply.Bulk(reply.Bytes)).Bytes.Span];
        foreach (Request call in calls)
            packed.AddRange(Reply.Bulks(call.Parts).Bytes.Span);
        return new Reply(packed.ToArray());
    }

    /// <summary>Publishes the messages of a packed reply, and returns that reply. Any other is returned as it is.</summary>
    public async ValueTask<Reply> UnpackAsync(Reply reply)
    {
        if (reply.Bytes.Span[0] != PackedMark)
            return reply;
        IReadOnlyList<Request> parts = RequestParser.ReadAll(reply.Bytes[1..]);
        foreach (Request call in parts.Skip(1))
            await PublishAsync(call);
        return new Reply(parts[0][0]);
    }

    /// <returns>The number of receivers.</returns>
    public async ValueTask<Reply> PublishAsync(Request call)
    {
        try
        {
            return (await _peers.AskAllAsync(call)).Sum(static count => new Request(count).Integer(0));
        }
        catch (RedisException error)
        {
            // The transaction has committed, so the refusal of one node must not make it run again.
            return error.Reply;
        }
    }

    private long Deliver(Request call)
    {
        long id = call.Integer(1);
        lock (_lock)
        {
            if (_older.Contains(id) || !_recent.Add(id))
                return 0;
            if (_recent.Count == IdsMin)
                (_older, _recent) = (_recent, []);
        }

        return _own.Deliver((TopicKind)call.Integer(2), call[3], call[4]);
    }
}
