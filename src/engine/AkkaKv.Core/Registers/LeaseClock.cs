using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>When this process first had each lease of some registers, by its monotonic clock.</summary>
/// <remarks>
/// That is after the client has sent the request, so a lease ends here later than for its client. Forgetting a time, at a restart or
/// past the limit, only prolongs a lease. Source: Gray and Cheriton, "Leases", 1989.
/// </remarks>
internal sealed class LeaseClock(int registersMax)
{
    /// <summary>The registers with locks that a node times; about 50 MB.</summary>
    public const int RegistersOfNodeMax = 131_072;

    // The registers in the order in which they got their locks, each with the time of each lease's version.
    private readonly LinkedList<(StoreKey Key, Dictionary<long, TimeSpan> Times)> _byAge = new();
    private readonly Dictionary<StoreKey, LinkedListNode<(StoreKey Key, Dictionary<long, TimeSpan> Times)>> _seen = [];

    public void Observe(StoreKey key, ValueContent durable, TimeSpan now) =>
        Observe(key, (RegisterCodec.HasLocks(durable) ? RegisterCodec.Decode(durable) : null) ?? RegisterContent.Empty, now);

    public void Observe(StoreKey key, RegisterContent content, TimeSpan now)
    {
        if (content.Locks.IsEmpty)
        {
            Forget(key);
            return;
        }

        var times = new Dictionary<long, TimeSpan>();
        foreach (LockLease lease in content.Leases)
            times[lease.Version] = now - AgeOf(key, lease, now);
        if (_seen.TryGetValue(key, out var known))
            known.ValueRef.Times = times;
        else
            _seen.Add(key, _byAge.AddLast((key, times)));
        if (_seen.Count > registersMax)
            Forget(_byAge.First!.Value.Key);
    }

    public TimeSpan AgeOf(StoreKey key, LockLease lease, TimeSpan now) =>
        _seen.TryGetValue(key, out var known) && known.Value.Times.TryGetValue(lease.Version, out TimeSpan since) ? now - since : default;

    private void Forget(StoreKey key)
    {
        if (_seen.Remove(key, out var known))
            _byAge.Remove(known);
    }
}
