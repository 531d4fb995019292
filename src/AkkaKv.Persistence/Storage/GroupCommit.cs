namespace AkkaKv.Persistence.Storage;

internal enum CommitOutcome
{
    Committed,

    /// <summary>Another append has used the sequence numbers.</summary>
    Conflict,

    /// <summary>The sequence numbers are used, and only the stream's events show by which append.</summary>
    Overtaken,
}

/// <summary>Runs the log for all actors of a process. The changes that arrive during one write share the next.</summary>
internal sealed class GroupCommit(JournalBucket bucket, CommitLog log, WriterTurns turns)
{
    private const int ChangesMax = 256;
    private const int LossesPerCatchUp = 4;

    private readonly Lock _gate = new();
    private readonly Queue<Pending> _waiting = new();
    private readonly List<Pending> _batch = [];
    private TaskCompletionSource<LogView>? _readers;
    private bool _isRunning;

    public Task<CommitOutcome> CommitAsync(Change change)
    {
        var pending = new Pending(change, (double)change.CalculateSize() / bucket.WriteBytesMax, bucket.Scheduler);
        lock (_gate)
        {
            _waiting.Enqueue(pending);
            Wake();
        }

        return pending.Task;
    }

    /// <summary>A view with all that was committed before the call, by any process.</summary>
    public Task<LogView> ViewAsync()
    {
        lock (_gate)
        {
            _readers ??= new TaskCompletionSource<LogView>(bucket.Scheduler.Completion);
            Wake();
            return _readers.Task;
        }
    }

    private void Wake()
    {
        if (_isRunning)
            return;
        _isRunning = true;
        bucket.Scheduler.Start(RunAsync);
    }

    private bool TakeWork(out TaskCompletionSource<LogView>? readers)
    {
        lock (_gate)
        {
            double share = _batch.Sum(static pending => pending.Share);
            while (_batch.Count < ChangesMax && _waiting.TryPeek(out Pending? next) && ((share += next.Share) <= 1 || _batch.Count == 0))
                _batch.Add(_waiting.Dequeue());
            (readers, _readers) = (_readers, null);
            return _isRunning = readers is not null || _batch.Count > 0;
        }
    }

    private async Task RunAsync()
    {
        while (TakeWork(out TaskCompletionSource<LogView>? readers))
        {
            bool isAtEnd = false;
            try
            {
                isAtEnd = _batch.Count > 0 && await TryCommitAsync();
            }
            catch (Exception cause)
            {
                // A store that refuses writes may still serve the readers.
                FailBatch(cause);
            }

            try
            {
                if (!isAtEnd && (readers is not null || turns.Losses % LossesPerCatchUp == 0))
                    await log.CatchUpAsync();
                readers?.SetResult(log.View);
            }
            catch (Exception cause)
            {
                readers?.SetException(cause);
                FailBatch(cause);
            }

            _batch.RemoveAll(static pending => pending.Task.IsCompleted);
        }
    }

    private void FailBatch(Exception cause)
    {
        foreach (Pending pending in _batch)
        {
            bool isUnknown = pending.WasSent && cause is not LogSealedException;
            pending.TrySetException(isUnknown ? EventStore.UnknownOutcome(pending.Change, cause) : cause);
        }
    }

    private async Task<bool> TryCommitAsync()
    {
        await log.PrepareAsync([.. _batch.SelectMany(static pending => StreamNames.AffectedBy(pending.Change))]);

        // A second change of a stream waits for the next entry, because its outcome depends on that of the first.
        List<Pending> admitted = [.. _batch.DistinctBy(static pending => pending.Change.Stream).Where(Admit)];
        if (admitted.Count == 0)
            return false;
        admitted.ForEach(static pending => pending.WasSent = true);
        if (!await log.TryAppendAsync(admitted.Select(static pending => pending.Change)))
        {
            await turns.LostAsync();
            return false;
        }

        admitted.ForEach(static pending => pending.SetResult(CommitOutcome.Committed));
        await turns.WonAsync();
        return true;
    }

    // A refusal needs no current view, because the highest sequence number never falls. The swap confirms an admission.
    private bool Admit(Pending pending)
    {
        Change change = pending.Change;
        StreamEnd end = log.EndOf(change.Stream);
        change.IsFirst = !end.Exists && StreamNames.IsOfActor(change.Stream);
        if (change.AppendId == 0 || change.Lowest > end.Highest)
            return true;
        pending.SetResult(
            end.AppendId == change.AppendId ? CommitOutcome.Committed
            : pending.WasSent && end.Highest > change.Highest ? CommitOutcome.Overtaken
            : CommitOutcome.Conflict);
        return false;
    }

    private sealed class Pending(Change change, double share, Scheduler scheduler)
        : TaskCompletionSource<CommitOutcome>(scheduler.Completion)
    {
        public Change Change => change;

        /// <summary>The part of an entry that the change fills.</summary>
        public double Share => share;

        public bool WasSent { get; set; }
    }
}
