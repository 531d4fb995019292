using System.Collections.Concurrent;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Streams;

namespace AkkaKv.Persistence.Layouts;

/// <param name="Stored">The head in the store.</param>
/// <param name="Head">With the changes in its log.</param>
/// <param name="Known">The last entry of that log that was read.</param>
internal sealed record ActorState(Stored<StreamHead> Stored, StreamHead Head, long Known);

/// <summary>Reads actors, appends to their logs, and moves them to the logs of this process.</summary>
/// <remarks>All changes that an actor's stream lacks are in the log that its head names, and have the head's claim.</remarks>
internal sealed class ActorStreams(CellStore cells, Checkpointer[] logs, LogAssignment assignment, LayoutOptions options)
{
    private const int CachedEndsMax = 200_000;

    private readonly ConcurrentDictionary<string, End> _ends = new();
    private int _loadedEnds;

    public ErasedIds Erased { get; } = new(cells);

    public static IOException Erasing(string stream) =>
        new($"'{StreamNames.PersistenceIdOf(stream)}' is being erased. If that was interrupted, call EraseAsync again.");

    /// <remarks>A recovery passes the outages. Other callers wait for each partition.</remarks>
    public async Task<ActorState> ReadAsync(string stream, PartitionOutages? outages, CancellationToken cancellation)
    {
        outages?.ThrowIfDown(stream);
        Stored<StreamHead> stored = await cells.ReadAsync<StreamHead>(stream, cancellation);
        while (stored.Value is { Claim: not 0 and var claim, Log: var log })
        {
            outages?.ThrowIfDown(logs[log].Log.Keys.StateKey);
            Backlog backlog = await logs[log].Log.ReadAsync().WaitAsync(cancellation);
            if (backlog.Entries.Length > 0)
                logs[log].Watch();
            stored = await cells.ReadAsync<StreamHead>(stream, cancellation);
            StreamHead head = stored.Value.Clone();
            foreach (LoggedChange one in LoggedChange.OfClaim(head, backlog.ChangesOf(stream)).Where(one => one.IsMissingIn(head)))
            {
                one.Advance(head);
                head.Tail.AddRange(one.Change.Events);
            }

            if (stored.Value.Claim == claim && head.DeletedTo <= head.Highest)
                return new ActorState(stored, head, backlog.Last);
        }

        return new ActorState(stored, stored.Value, Known: 0);
    }

    /// <summary>Commits an append. A change without sequence numbers only registers the actor.</summary>
    public async Task<CommitOutcome> CommitAsync(Change change, EntityFence? fence = null)
    {
        await assignment.JoinAsync();
        (string stream, int[] own) = (change.Stream, assignment.Own);
        if (!_ends.TryGetValue(stream, out End? end) || end.Highest + 1 != change.Lowest
            || fence?.Admits(end.Entity) is false || (end.Own != own && end.Log != assignment.LogOf(stream)))
            end = null;
        for (; ; end = null)
        {
            while (end is null)
            {
                ActorState actor = await ReadAsync(stream, outages: null, cells.Stopping);
                if (await OutcomeOfAsync(change, actor.Head, fence) is { } outcome)
                    return outcome;
                end = await TryClaimAsync(stream, actor) is { } claimed && fence?.Admits(claimed.Entity) is not false ? claimed : null;
            }

            Invariant.Require(change.Highest == 0 || change.Lowest > end.Highest, "an append has new numbers", (stream, change.Lowest));
            await logs[end.Log].AdmitAsync(stream);
            (change.Claim, change.After, change.IsFirst) = (end.Claim, end.After, end.IsNew);
            if (await logs[end.Log].Log.CommitAsync(change, end.Known) is > 0 and var entry)
            {
                _ends[stream] = new End(end.Entity, end.Log, end.Claim, entry, Math.Max(end.Highest, change.Highest)) { Own = own };
                return CommitOutcome.Committed;
            }
        }
    }

    /// <summary>Ends the actor's claim. Another process may have made the next one before this returns.</summary>
    public async Task<Stored<StreamHead>> ReleaseAsync(string stream, Stored<StreamHead> stored)
    {
        if (stored.Value is not { Claim: not 0 } head)
            return stored;
        AppendLog log = logs[head.Log].Log;
        var release = new Change { Stream = stream, Claim = head.Claim, After = head.ReleasedAt, IsRelease = true };
        await log.CommitAsync(release, AppendLog.Unconditional);
        return await logs[head.Log].CopyAsync(stream, (await log.ReadAsync()).ChangesOf(stream));
    }

    // Null if the change may follow this head.
    private async Task<CommitOutcome?> OutcomeOfAsync(Change change, StreamHead head, EntityFence? fence)
    {
        if (head.Stage() == ActorStage.Erasing)
            throw Erasing(change.Stream);
        if (fence?.Admits(EntityFence.EntityOf(head)) is false)
            return CommitOutcome.Conflict;
        if (change.Highest == 0)
            return head.Applied > 0 ? CommitOutcome.Committed : null;
        if (change.Lowest <= head.Highest)
        {
            return head.AppendId == change.AppendId ? CommitOutcome.Committed
                : head.Highest > change.Highest ? CommitOutcome.Overtaken
                : CommitOutcome.Conflict;
        }

        // A gap is valid, as after a snapshot of another store. But an incarnation from before an erasure must not continue.
        bool isErased = change.Lowest > head.Highest + 1 && await Erased.ContainsAsync(change.Stream);
        return isErased ? CommitOutcome.Conflict : null;
    }

    // Null if the actor must be read again.
    private async Task<End?> TryClaimAsync(string stream, ActorState actor)
    {
        if (Interlocked.Increment(ref _loadedEnds) % CachedEndsMax == 0)
            _ends.Clear();
        int log = assignment.LogOf(stream);
        if (actor.Head.Stage() == ActorStage.Claimed && actor.Head.Log == log)
            return End.Of(actor.Head, actor.Known);
        Task<Backlog> probe = logs[log].Log.ReadAsync();
        if (!await probe.EndsWithinAsync(options.Patience, cells.Bucket.Clock))
        {
            assignment.Avoid(log, probe);
            return null;
        }

        long known = (await probe).Last;
        (StreamHead head, CellVersion cell) = await ReleaseAsync(stream, actor.Stored);
        if (head.Stage() != ActorStage.Unclaimed || head.Highest != actor.Head.Highest)
            return null;

        // A head is created in one attempt. A second one could arrive after an erasure, and bring back the erased claim with its events.
        if (cell.Version == 0 && Claimed() is var first && await cells.TryCreateAsync(stream, first))
            return End.Of(first, known);
        StreamHead next = Claimed();
        return (await cells.SwapAsync(cell, next)).Succeeded ? End.Of(next, known) : null;

        StreamHead Claimed()
        {
            var claimed = new StreamHead(head) { Log = log, Claim = cells.Bucket.NewId() };
            PageWriter.Identify(claimed, cells);
            return claimed;
        }
    }

    /// <summary>An actor as it was at the known entry of its log.</summary>
    private sealed record End(ulong Entity, int Log, ulong Claim, long Known, long Highest)
    {
        public LogPosition? After { get; private init; }

        public bool IsNew { get; private init; }

        /// <summary>The logs of this process when it chose that one.</summary>
        public int[]? Own { get; init; }

        public static End Of(StreamHead head, long known) =>
            new(EntityFence.EntityOf(head), head.Log, head.Claim, known, head.Highest)
            {
                After = head.ReleasedAt,
                IsNew = head.Applied == 0,
            };
    }
}
