using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>Writes a journal of layout 1 as a process of the last release does, but with one entry for each change.</summary>
/// <remarks>After the migration each call fails with a <see cref="LogSealedException"/>.</remarks>
internal sealed class FirstLayoutWriter(JournalBucket bucket, JournalLayout layout)
{
    private readonly StreamStore _streams = new(bucket, layout.PageBytes);

    public FirstLayoutReader Reader { get; } = new(bucket, layout, CancellationToken.None);

    /// <summary>Returns false if another append has used the sequence numbers.</summary>
    public async Task<bool> AppendAsync(Change append)
    {
        append.Identify(bucket);
        if (await CommitAsync(append, head => head.Highest < append.Lowest))
            return true;

        // An attempt without a reply may have stored this very append.
        await foreach (StoredEvent stored in Reader.QueryAsync(append.Stream, append.Highest, append.Highest, refresh: null, default))
            return stored.AppendId == append.AppendId;
        return (await Reader.HeadAsync(append.Stream, default)).DeletedTo < append.Highest
            ? false
            : throw new EventsDeletedException(append.Stream);
    }

    public async Task DeleteAsync(string stream, long to)
    {
        long present = Math.Min(to, (await Reader.HeadAsync(stream, default)).Highest);
        await CommitAsync(new Change { Stream = stream, DeletedTo = present }, head => head.DeletedTo < present);
    }

    private async Task<bool> CommitAsync(Change change, Predicate<StreamHead> admits)
    {
        var log = new CommitLog(bucket, _streams, layout.Slots, CancellationToken.None);
        while (true)
        {
            await log.CatchUpAsync();
            StreamHead head = await _streams.HeadAsync(change.Stream, log.View, default);
            if (!admits(head))
                return false;
            change.IsFirst = head.Applied == 0;
            if (await log.TryCommitAsync(new LogEntry { Number = log.View.Last + 1, Checkpoint = log.View.Checkpoint, Changes = { change } }))
                return true;
        }
    }
}
