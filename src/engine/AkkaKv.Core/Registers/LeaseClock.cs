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

    private readonly OrderedDictionary<StoreKey, Dictionary<long, TimeSpan>> _seen = [];

    public void Observe(StoreKey key, ValueContent durable, TimeSpan now) =>
        Observe(key, (RegisterCodec.HasLocks(durable) ? RegisterCodec.Decode(durable) : null) ?? RegisterContent.Empty, now);

    public void Observe(StoreKey key, RegisterContent content, TimeSpan now)
    {
        if (content.Locks.IsEmpty)
        {
            _seen.Remove(key);
            return;
        }

        var times = new Dictionary<long, TimeSpan>();
        foreach (LockLease lease in content.Leases)
            times[lease.Version] = now - AgeOf(key, lease, now);
        _seen[key] = times;
        if (_seen.Count > registersMax)
            _seen.RemoveAt(0);
    }

    public TimeSpan AgeOf(StoreKey key, LockLease lease, TimeSpan now) =>
        _seen.TryGetValue(key, out var times) && times.TryGetValue(lease.Version, out TimeSpan since) ? now - since : TimeSpan.Zero;
}
