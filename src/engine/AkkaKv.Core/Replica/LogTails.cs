using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>The entries of one log that a member has, and has not merged into its replicas.</summary>
internal interface ILogTail
{
    /// <summary>No write with this ballot or an earlier one is merged again, also after a restart.</summary>
    ulong MarkedBallot { get; }

    /// <param name="key">Null for any key.</param>
    /// <returns>The last entry that may still change the key, by itself or by its prepare; 0 for none.</returns>
    long LastIndexOf(StoreKey? key);

    /// <summary>True when the entries up to an index are merged or dropped, and their prepares of a key are decided.</summary>
    bool HasPassed(StoreKey? key, long index);
}

/// <summary>A request has waited for the entries that its replica lacked at its arrival.</summary>
/// <param name="IsLate">These entries are still undecided.</param>
internal sealed record TailPassed(Message Request, bool IsLate) : Message;

/// <summary>Timer: a request may have waited long enough for a log.</summary>
internal sealed record TailWaitDue : Message;

/// <summary>Tells the replicas of one event loop what their logs are about to write, and lets their reads wait for that.</summary>
/// <remarks>
/// Without the wait a plain read could miss an acknowledged write:
/// 1. The leader and one follower store an entry, and its client gets the reply.
/// 2. A read asks the two followers. One lacks the entry, and the other does not know yet that it is committed.
/// </remarks>
internal sealed class LogTails
{
    /// <summary>Longer than an election takes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, List<ILogTail>> _byPartition = [];

    // In the order of their arrival.
    private readonly List<Waiter> _waiters = [];

    /// <summary>The node has logs, and has not read their tails yet. So any key may be about to change.</summary>
    public bool IsLoading { get; set; }

    /// <summary>How long a read of a partition may wait; zero without a log.</summary>
    public TimeSpan PatienceOf(int partition) => _byPartition.ContainsKey(partition) ? Patience : TimeSpan.Zero;

    public static LogTails Of(IActorContext context) => context.Shared.Find<LogTails>() ?? context.Shared.Add(new LogTails());

    /// <summary>Each log of the node has added its tail.</summary>
    public void OnLoaded(IActorContext context)
    {
        if (!IsLoading)
            return;
        IsLoading = false;
        Release(context);
    }

    public void Add(ILogTail tail, int[] partitions)
    {
        foreach (int partition in partitions)
        {
            if (!_byPartition.TryAdd(partition, [tail]))
                _byPartition[partition].Add(tail);
        }
    }

    public void Remove(IActorContext context, ILogTail tail, int[] partitions)
    {
        foreach (int partition in partitions)
            _byPartition[partition].Remove(tail);
        foreach (Waiter waiter in _waiters)
            waiter.Entries.RemoveAll(entry => entry.Tail == tail);
        Release(context);
    }

    /// <summary>False while an earlier entry could bring back the value that a tombstone with this ballot has replaced.</summary>
    public bool MayReap(int partition, ulong ballot) => ballot == 0
        || (!IsLoading && (!_byPartition.TryGetValue(partition, out List<ILogTail>? tails) || tails.Count == 0
            || tails.Exists(tail => tail.MarkedBallot >= ballot)));

    /// <param name="context">That of the replica, which gets a <see cref="TailPassed"/>.</param>
    /// <param name="key">Null for any key.</param>
    /// <returns>False when the request need not wait.</returns>
    public bool Postpones(IActorContext context, Message request, StoreKey? key)
    {
        if ((EntriesOf((int)context.Self.Number, key) ?? (IsLoading ? [] : null)) is not { } entries)
            return false;
        _waiters.Add(new Waiter(context.Self, request, key, entries, context.Now + Patience) { AwaitsLoading = IsLoading });
        return true;
    }

    /// <summary>Follows each change of a tail. It also ends the waits that have taken too long.</summary>
    public void Release(IActorContext context)
    {
        int kept = 0;
        for (int at = 0; at < _waiters.Count; at++)
        {
            Waiter waiter = _waiters[at];
            if (waiter.AwaitsLoading && !IsLoading)
                waiter = waiter with { AwaitsLoading = false, Entries = EntriesOf((int)waiter.Replica.Number, waiter.Key) ?? [] };
            waiter.Entries.RemoveAll(entry => entry.Tail.HasPassed(waiter.Key, entry.Index));
            bool isOpen = waiter.AwaitsLoading || waiter.Entries.Count > 0;
            if (isOpen && context.Now < waiter.Until)
                _waiters[kept++] = waiter;
            else
                context.Send(waiter.Replica, new TailPassed(waiter.Request, IsLate: isOpen));
        }

        _waiters.RemoveRange(kept, _waiters.Count - kept);
    }

    public bool HasWaiterOf(Address replica) => _waiters.Exists(waiter => waiter.Replica == replica);

    // Null for none, so that the usual read allocates nothing.
    private List<(ILogTail Tail, long Index)>? EntriesOf(int partition, StoreKey? key)
    {
        if (_byPartition.Count == 0 || !_byPartition.TryGetValue(partition, out List<ILogTail>? tails))
            return null;
        List<(ILogTail, long)>? entries = null;
        foreach (ILogTail tail in tails)
        {
            if (tail.LastIndexOf(key) is > 0 and var index)
                (entries ??= []).Add((tail, index));
        }

        return entries;
    }

    private sealed record Waiter(Address Replica, Message Request, StoreKey? Key, List<(ILogTail Tail, long Index)> Entries, TimeSpan Until)
    {
        public bool AwaitsLoading { get; init; }
    }
}
