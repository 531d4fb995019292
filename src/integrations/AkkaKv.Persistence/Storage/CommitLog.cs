namespace AkkaKv.Persistence.Storage;

/// <summary>Reads and seals the log that orders all changes of a journal of layout 1. It takes one call at a time. See ADR 115.</summary>
/// <remarks>
/// Entry n replaces entry n − slots in its key, by compare-and-swap. Its writer knows all earlier entries, and a checkpoint
/// covers the replaced one. A checkpoint copies the entries to the streams.
/// </remarks>
internal sealed class CommitLog(JournalBucket bucket, StreamStore streams, int slots, CancellationToken stopping)
{
    private const int ReadAheadMax = 64;

    private readonly (long Number, long Version, bool IsSeen)[] _slots = new (long, long, bool)[slots];
    private bool _isRewound;

    public LogView View { get; private set; } = new(0, []);

    /// <summary>Whether anything was ever committed. The slot of the first entry is never deleted.</summary>
    public static async Task<bool> ExistsAsync(JournalBucket journal, CancellationToken cancellation) =>
        (await journal.GetAsync<LogEntry>("log/1", cancellation)).Version > 0;

    /// <summary>Reads all entries that were committed before the call.</summary>
    public async Task CatchUpAsync()
    {
        ThrowIfRewound();
        for (int window = 1; ; window = Math.Min(4 * window, Math.Min(slots, ReadAheadMax)))
        {
            long next = View.Last + 1;
            Versioned<LogEntry>[] found = await Task.WhenAll(
                Enumerable.Range(0, window).Select(index => bucket.GetAsync<LogEntry>(KeyOf(next + index), stopping)));
            for (int index = 0; index < window && View.Last + 1 == next + index; index++)
            {
                if (!await LearnAsync(found[index]))
                    return;
            }
        }
    }

    /// <summary>Commits the entry that follows the view. If another one has that place, the view advances instead.</summary>
    public async Task<bool> TryCommitAsync(LogEntry entry)
    {
        Invariant.Require(entry.Number == View.Last + 1, "an entry follows the view", (entry.Number, View.Last));
        if (View.Entries.Length >= slots)
            await CheckpointAsync();
        if (View.Last >= entry.Number || _slots[entry.Number % slots].Number != Math.Max(0, entry.Number - slots))
        {
            await CatchUpAsync();
            return false;
        }

        (bool succeeded, Versioned<LogEntry> current) =
            await bucket.SwapAsync(KeyOf(entry.Number), _slots[entry.Number % slots].Version, entry, stopping);
        await LearnAsync(current);
        return succeeded;
    }

    /// <summary>Ends the log, unless another process has done so, and makes its last checkpoint.</summary>
    public async Task<LogEntry> SealAsync()
    {
        // The seal competes with the appends of the last release's processes.
        var turns = new WriterTurns(bucket, "turn", stopping);
        try
        {
            await CatchUpAsync();
            if (View.Last > 0)
            {
                // After the seal, every actor needs a checkpoint and new keys. If the store refuses those, the log must stay open.
                await CheckpointAsync();
                await turns.AskAsync();
            }

            // The loop ends when the view meets a seal, which may be this one.
            while (true)
            {
                long ticks = bucket.Clock.GetUtcNow().UtcTicks;
                await TryCommitAsync(new LogEntry { Number = View.Last + 1, Ticks = ticks, SealedBucket = bucket.Name });
                await turns.LostAsync();
                await CatchUpAsync();
            }
        }
        catch (LogSealedException end) when (end.Seal is { } seal)
        {
            await CheckpointAsync();
            return seal;
        }
    }

    /// <summary>Removes the events from a sealed log. A deleted key would accept the swap of a paused writer.</summary>
    /// <remarks>By swaps, so that a late request cannot overwrite an entry that a restore has brought back.</remarks>
    public Task ClearAsync(LogEntry seal) => bucket.ForEachAsync(Enumerable.Range(1, (int)Math.Min(slots, seal.Number - 1)), async number =>
    {
        for (Versioned<LogEntry> found = await bucket.GetAsync<LogEntry>(KeyOf(number), stopping); !found.Value.Equals(seal);)
            (_, found) = await bucket.SwapAsync(KeyOf(number), found.Version, seal, stopping);
    });

    private string KeyOf(long number) => $"log/{number % slots}";

    // Takes the content of the next entry's slot. Returns false at the end of the log.
    private async Task<bool> LearnAsync(Versioned<LogEntry> slot)
    {
        long next = View.Last + 1, found = slot.Value.Number;
        if (found == next && slot.Value.SealedBucket.Length > 0)
            throw new LogSealedException(slot.Value);
        bool isEnd = found == Math.Max(0, next - slots);
        if (isEnd && View.Last > 0 && _slots[next % slots] != (found, slot.Version, true))
        {
            // A restore may have taken back the view's last entries. An entry after that gap would be lost at the next start.
            _isRewound = (await bucket.GetAsync<LogEntry>(KeyOf(View.Last), stopping)).Value.Number < View.Last;
            ThrowIfRewound();
        }

        _slots[next % slots] = (found, slot.Version, true);
        if (isEnd)
            return false;
        if (found == next)
        {
            View = View.With(slot.Value);
            return true;
        }

        long checkpoint = (await bucket.GetAsync<LogPosition>(StreamStore.CheckpointKey, stopping)).Value.Number;
        if (found < next || checkpoint < next)
            throw bucket.Inconsistent(KeyOf(next));
        View = View.After(checkpoint);
        return true;
    }

    // The view stays wrong even when other processes have filled the gap.
    private void ThrowIfRewound()
    {
        if (_isRewound)
            throw bucket.Inconsistent(KeyOf(View.Last));
    }

    // Any process may make a checkpoint, also one that another has begun.
    private async Task CheckpointAsync()
    {
        LogView view = View.After((await bucket.GetAsync<LogPosition>(StreamStore.CheckpointKey, stopping)).Value.Number);
        await bucket.ForEachAsync(
            view.Entries.SelectMany(static entry => entry.Changes).Select(static changes => changes.Key).Distinct(),
            stream => streams.ApplyAsync(stream, view, stopping));
        View = View.After((await bucket.UpdateAsync<LogPosition>(StreamStore.CheckpointKey, Raise, stopping)).Number);

        bool Raise(LogPosition stored)
        {
            if (stored.Number >= view.Last)
                return false;
            stored.Number = view.Last;
            return true;
        }
    }
}
