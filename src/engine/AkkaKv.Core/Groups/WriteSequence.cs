using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Groups;

/// <summary>How the store treats a sequence. A later member of this enum is worse.</summary>
internal enum SequenceState : byte
{
    /// <summary>The store has refused nothing since its last success.</summary>
    Writing,

    /// <summary>Too many bytes wait for the disk. The host only has to make a pass at the deadline.</summary>
    Busy,

    /// <summary>The reserve of the disk or the memory is used up. No write ends until space is freed, so a leader should resign.</summary>
    Full,

    /// <summary>No further write ends in this process. The host must stop its members.</summary>
    ReadOnly,
}

/// <summary>The one order of a port's entries, heads and applied keys. It numbers them, and repeats the refused ones.</summary>
/// <remarks>
/// Invariant: <c>Synced ≤ Written ≤ Last</c>, and the two queues have the writes after <see cref="Written"/>, in their order. The members
/// bound the queues, because they apply only written entries, and take no further ones while too many are unwritten.
/// </remarks>
internal sealed class WriteSequence(Address self)
{
    // A busy store has room again after one commit. A full one needs a compaction or an operator.
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan FullDelay = TimeSpan.FromMilliseconds(250);

    private Queue<Message> _sent = new();
    private Queue<Message> _unsent = new();

    // The number of sent writes without a response.
    private int _awaited;

    // A sent write was refused, so the store refuses all later ones too. Nothing is sent until the repetition.
    private bool _hasGap;

    // The highest number that the store has reported as synced. It may be above Written.
    private ulong _reported;

    /// <summary>The number of the newest write.</summary>
    public ulong Last { get; private set; }

    /// <summary>Reads see the writes up to this number, and these survive the end of the process.</summary>
    public ulong Written { get; private set; }

    /// <summary>The writes up to this number survive a power cut.</summary>
    public ulong Synced => Math.Min(_reported, Written);

    public SequenceState State { get; private set; }

    /// <summary>When refused writes are repeated; null while none wait for that.</summary>
    public TimeSpan? Deadline { get; private set; }

    /// <summary>Appends a write under a new ticket and address. It may use the reserve, as a member stores each entry.</summary>
    /// <returns>Its number.</returns>
    public ulong Add(StoreWriteRequest write)
    {
        Last++;
        _unsent.Enqueue(write with { Ticket = Last, Number = Last, ReplyTo = self, FreesSpace = true, IsLogged = true });
        return Last;
    }

    /// <returns>The number of the removal.</returns>
    public ulong Remove(StoreKey key, StoreSpace space)
    {
        Last++;
        _unsent.Enqueue(new StoreRemoveRequest(key, Last, self, space) { Number = Last, Sync = SyncNeed.Later });
        return Last;
    }

    public void OnResponse(StoreWriteResponse response)
    {
        Invariant.Require(_awaited > 0, "a response follows a write", response);
        _awaited--;
        if (response.Outcome == StoreOutcome.Done)
        {
            Invariant.Require(response.Ticket == Written + 1, "the writes of a sequence end in their order", response);
            _sent.Dequeue();
            Written++;
            State = _hasGap ? State : SequenceState.Writing;
            return;
        }

        OnRefused(response.Outcome switch
        {
            StoreOutcome.Busy => SequenceState.Busy,
            StoreOutcome.InsufficientStorage => SequenceState.Full,
            _ => SequenceState.ReadOnly,
        });
    }

    public void OnSyncEnded(StoreSyncEnded sync)
    {
        Invariant.Require(sync.Number <= Last, "the store syncs only writes that were sent", sync);
        if (sync.IsDone)
            _reported = Math.Max(_reported, sync.Number);
        else
            OnRefused(SequenceState.ReadOnly);
    }

    /// <summary>Adds the writes that may leave now.</summary>
    public void Flush(TimeSpan now, List<Message> requests)
    {
        if (_hasGap && !TryRepeat(now))
            return;
        for (; _unsent.TryDequeue(out Message? write); _awaited++)
        {
            _sent.Enqueue(write);
            requests.Add(write);
        }
    }

    // Only the first refusal names the cause, and the others are Busy. But the port's refusals overtake those of the writer.
    private void OnRefused(SequenceState cause)
    {
        State = _hasGap && State > cause ? State : cause;
        (_hasGap, Deadline) = (true, null);
    }

    // It waits for all responses, so that none of them is taken for that of a repetition.
    private bool TryRepeat(TimeSpan now)
    {
        if (_awaited > 0 || State == SequenceState.ReadOnly)
            return false;
        Deadline ??= now + (State == SequenceState.Full ? FullDelay : BusyDelay);
        if (now < Deadline)
            return false;
        while (_unsent.TryDequeue(out Message? write))
            _sent.Enqueue(write);
        (_sent, _unsent, _hasGap, Deadline) = (_unsent, _sent, false, null);
        return true;
    }
}
