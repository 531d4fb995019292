namespace AkkaKv.Persistence.Storage;

/// <summary>The last append of an actor's stream.</summary>
internal readonly record struct StreamEnd(bool Exists, long Highest, ulong AppendId)
{
    public StreamEnd After(Change change) =>
        change.Highest > Highest ? new StreamEnd(Exists: true, change.Highest, change.AppendId) : this with { Exists = true };
}

/// <summary>One process's access to the log that orders all changes of a journal. It takes one call at a time. See ADR 91.</summary>
/// <remarks>
/// Entry n replaces entry n − slots in its key, by compare-and-swap. Its writer knows all earlier entries, and a checkpoint
/// covers the replaced one.
/// </remarks>
internal sealed class CommitLog(JournalBucket bucket, StreamStore streams, int slots, CancellationToken stopping)
{
    private const int ReadAheadMax = 64;
    private const int CachedEndsMax = 100_000;

    // A checkpoint begins at half of these. They bound the memory of the view, and the time that a writer waits for a checkpoint.
    private const int BytesMax = 16 << 20;
    private const int ChangesMax = 16_384;

    private readonly (long Number, long Version, bool IsSeen)[] _slots = new (long, long, bool)[slots];
    private readonly Dictionary<string, StreamEnd> _ends = [];
    private Task<long>? _checkpointing;
    private bool _isRewound;

    public LogView View { get; private set; } = new(0, []);

    /// <summary>Whether anything was ever committed. The slot of the first entry is never deleted.</summary>
    public static async Task<bool> ExistsAsync(JournalBucket journal, CancellationToken cancellation) =>
        (await journal.GetAsync<LogEntry>("log/1", cancellation)).Version > 0;

    /// <summary>Valid after <see cref="PrepareAsync"/>, until the next call.</summary>
    public StreamEnd EndOf(string stream) => _ends[stream];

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

    /// <summary>Makes room for the next entry, and finds the ends of these streams.</summary>
    public async Task PrepareAsync(IReadOnlyList<string> names)
    {
        ThrowIfRewound();
        if (_ends.Count > CachedEndsMax)
            _ends.Clear();
        while (true)
        {
            if (_checkpointing is { IsCompleted: true } || LoadOf(View.Entries) >= 1)
                await FinishCheckpointAsync();
            else if (_slots[(View.Last + 1) % slots].Number != Math.Max(0, View.Last + 1 - slots))
                await CatchUpAsync();
            else if (names.Where(name => !_ends.ContainsKey(name)).Distinct().ToArray() is { Length: > 0 } unknown)
                await LoadEndsAsync(unknown);
            else
                return;
        }
    }

    /// <summary>Follows <see cref="PrepareAsync"/>. If the slot is taken, possibly by this very entry, it advances the view.</summary>
    public async Task<bool> TryAppendAsync(IEnumerable<Change> changes)
    {
        var entry = new LogEntry
        {
            Number = View.Last + 1,
            Checkpoint = View.Checkpoint,
            StartsCheckpoint = _checkpointing is null
                && LoadOf(View.Entries.Reverse().TakeWhile(static earlier => !earlier.StartsCheckpoint)) >= 0.5,
            Changes = { changes },
        };
        (bool succeeded, Versioned<LogEntry> current) =
            await bucket.SwapAsync(KeyOf(entry.Number), _slots[entry.Number % slots].Version, entry, stopping);
        await LearnAsync(current);
        if (succeeded && entry.StartsCheckpoint)
            _checkpointing = CheckpointAsync(View);
        return succeeded;
    }

    /// <summary>Ends the log, unless another process has done so, and makes its last checkpoint.</summary>
    /// <param name="onlyIfEmpty">Returns null if the log has entries and no seal.</param>
    public async Task<LogEntry?> SealAsync(bool onlyIfEmpty)
    {
        var turns = new WriterTurns(bucket, "turn", stopping);
        try
        {
            await CatchUpAsync();
            if (!onlyIfEmpty && View.Last > 0)
            {
                // After the seal, every actor needs a checkpoint and new keys. If the store refuses those, the log must stay open.
                Adopt(await CheckpointAsync(View));
                await turns.AskAsync();
            }

            while (!onlyIfEmpty || View.Last == 0)
            {
                await PrepareAsync([]);
                var seal = new LogEntry { Number = View.Last + 1, Ticks = bucket.Clock.GetUtcNow().UtcTicks, SealedBucket = bucket.Name };
                await LearnAsync((await bucket.SwapAsync(KeyOf(seal.Number), _slots[seal.Number % slots].Version, seal, stopping)).Current);
                await turns.LostAsync();
                await CatchUpAsync();
            }

            return null;
        }
        catch (LogSealedException end) when (end.Seal is { } seal)
        {
            await CheckpointAsync(View);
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

    // The largest share of a limit that the entries use.
    private double LoadOf(IEnumerable<CommittedEntry> entries)
    {
        double count = 0, bytes = 0, changes = 0;
        foreach (CommittedEntry entry in entries)
            (count, bytes, changes) = (count + 1, bytes + entry.Bytes, changes + entry.Changes.Count);
        return Math.Max(count / slots, Math.Max(bytes / BytesMax, changes / ChangesMax));
    }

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
            foreach (Change change in slot.Value.Changes)
            {
                if (_ends.TryGetValue(change.Stream, out StreamEnd end))
                    _ends[change.Stream] = end.After(change);
            }

            return true;
        }

        long checkpoint = (await bucket.GetAsync<LogPosition>(StreamStore.CheckpointKey, stopping)).Value.Number;
        if (found < next || checkpoint < next)
            throw bucket.Inconsistent(KeyOf(next));
        Adopt(checkpoint);
        return true;
    }

    // The view stays wrong even when other processes have filled the gap.
    private void ThrowIfRewound()
    {
        if (_isRewound)
            throw bucket.Inconsistent(KeyOf(View.Last));
    }

    private void Adopt(long checkpoint)
    {
        if (checkpoint > View.Last)
            _ends.Clear();
        View = View.After(checkpoint);
    }

    private async Task LoadEndsAsync(string[] names)
    {
        StreamHead[] heads = await Task.WhenAll(names.Select(name => streams.HeadAsync(name, View, stopping)));
        foreach ((string name, StreamHead head) in names.Zip(heads))
            _ends[name] = new StreamEnd(head.Applied > 0, head.Highest, head.AppendId);
        long applied = heads.Max(static head => head.Applied);
        if (applied > View.Last)
            await CatchUpAsync();
        if (applied > View.Last)
        {
            // A stream that is ahead of the log would ignore the next entries.
            _ends.Clear();
            throw bucket.Inconsistent(KeyOf(applied));
        }
    }

    // When the log is full, the process that began the checkpoint may be dead. So every writer makes it.
    private async Task FinishCheckpointAsync()
    {
        // The cause of an earlier failure, such as a full disk, may be gone.
        Task<long> running = _checkpointing is { Exception: null } begun ? begun : CheckpointAsync(View);
        _checkpointing = null;
        Adopt(await running);
    }

    private async Task<long> CheckpointAsync(LogView view)
    {
        view = view.After((await bucket.GetAsync<LogPosition>(StreamStore.CheckpointKey, stopping)).Value.Number);
        await bucket.ForEachAsync(
            view.Entries.SelectMany(static entry => entry.Changes).Select(static changes => changes.Key).Distinct(),
            stream => streams.ApplyAsync(stream, view, stopping));
        return (await bucket.UpdateAsync<LogPosition>(StreamStore.CheckpointKey, Raise, stopping)).Number;

        bool Raise(LogPosition stored)
        {
            if (stored.Number >= view.Last)
                return false;
            stored.Number = view.Last;
            return true;
        }
    }
}
