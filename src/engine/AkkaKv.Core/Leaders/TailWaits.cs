using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Leaders;

/// <summary>The plain requests of a node's replicas that wait for its logs. See <see cref="LogTails"/>.</summary>
/// <remarks>Each context is that of the logs' host.</remarks>
internal sealed class TailWaits(LogTails tails)
{
    private static readonly TimeSpan TickPeriod = LogTails.Patience / 4;

    // In the order of their arrival.
    private readonly List<Waiter> _waiters = [];
    private bool _isTicking;

    public LogTails Tails => tails;

    /// <returns>False for any other message.</returns>
    public bool TryReceive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TailWaitRequest wait: OnWait(context, wait); break;
            case Tick: _isTicking = false; Release(context); break;
            default: return false;
        }

        if (_waiters.Count > 0 && !_isTicking)
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }

        return true;
    }

    /// <summary>Each log of the node has added its tail.</summary>
    public void OnLoaded(IActorContext context)
    {
        if (!tails.IsLoading)
            return;
        tails.IsLoading = false;
        _waiters.ForEach(waiter => waiter.Entries.AddRange(EntriesOf(context, waiter.Wait)));
        Release(context);
    }

    public void OnRemoved(IActorContext context, ILogTail tail)
    {
        foreach (Waiter waiter in _waiters)
            waiter.Entries.RemoveAll(entry => entry.Tail == tail);
        Release(context);
    }

    /// <summary>Follows each change of a tail. It also ends the waits that have taken too long.</summary>
    public void Release(IActorContext context)
    {
        int kept = 0;
        for (int at = 0; at < _waiters.Count; at++)
        {
            Waiter waiter = _waiters[at];
            waiter.Entries.RemoveAll(entry => entry.Tail.HasPassed(waiter.Wait.Key, entry.Index, SinceOf(context, waiter.Wait)));
            if (Waits(context, waiter))
                _waiters[kept++] = waiter;
        }

        _waiters.RemoveRange(kept, _waiters.Count - kept);
    }

    // A member behind a cut link keeps its tail for long. That must not delay each plain write, and each scan and poll of other keys.
    private static TimeSpan SinceOf(IActorContext context, TailWaitRequest wait) =>
        wait.Key is null || wait.Request is ReplicaPutRequest ? context.Now - LogTails.Patience : TimeSpan.MinValue;

    private void OnWait(IActorContext context, TailWaitRequest wait)
    {
        // A plain write needs no leader, so it waits for no election.
        TimeSpan patience = wait.Request is ReplicaPutRequest ? TickPeriod : LogTails.Patience;
        var waiter = new Waiter(wait, tails.IsLoading ? [] : EntriesOf(context, wait), context.Now + patience);
        if (Waits(context, waiter))
            _waiters.Add(waiter);
    }

    /// <returns>False when the replica has got its response.</returns>
    private bool Waits(IActorContext context, Waiter waiter)
    {
        bool isOpen = tails.IsLoading || waiter.Entries.Count > 0;
        if (isOpen && context.Now < waiter.Until)
            return true;
        context.Send(waiter.Wait.Replica, new TailPassed(waiter.Wait.Request, IsLate: isOpen));
        return false;
    }

    private List<(ILogTail Tail, long Index)> EntriesOf(IActorContext context, TailWaitRequest wait)
    {
        List<(ILogTail, long)> entries = [];
        IEnumerable<ILogTail> asked = wait.Replica.Role == ActorRole.History ? tails.All : tails.Of((int)wait.Replica.Number);
        foreach (ILogTail tail in asked)
        {
            if (tail.LastIndexOf(wait.Key, SinceOf(context, wait)) is > 0 and var index)
                entries.Add((tail, index));
        }

        return entries;
    }

    private sealed record Waiter(TailWaitRequest Wait, List<(ILogTail Tail, long Index)> Entries, TimeSpan Until);

    private sealed record Tick : Message;
}
