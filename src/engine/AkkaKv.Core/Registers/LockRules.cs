using AkkaKv.Api;

namespace AkkaKv.Core.Registers;

/// <summary>The changes of one lock. A method returns the same instance when nothing changes.</summary>
/// <param name="ageOf">The time since a lease began or was renewed, at least.</param>
internal sealed class LockRules(Func<LockLease, TimeSpan> ageOf)
{
    /// <summary>The holder and its waiters. Further clients get a place when one is free.</summary>
    public const int LeasesMax = 256;

    // An owner's clock may be 1 % faster than a client's. Quartz is within 0.01 %, and NTP slews by 0.05 %.
    private const double Drift = 1.01;

    /// <summary>The age at which a lease ends.</summary>
    public static TimeSpan LifetimeOf(LockLease lease) => TimeSpan.FromMilliseconds(lease.Millis) * Drift;

    public static LockEntry Release(LockEntry entry, string owner) => Without(entry, lease => lease.Owner == owner);

    public static LockEntry Renew(LockEntry entry, long version) =>
        entry with { Leases = entry.Leases.SetItem(0, entry.Leases[0] with { Version = version }) };

    public static StepResult Describe(LockEntry? entry, string? owner) => entry is null ? new(0) : new(entry.Token)
    {
        Holder = entry.Holder,
        Waiters = entry.Leases.Skip(entry.Holder is null ? 0 : 1).TakeWhile(lease => lease.Owner != owner).Count(),
    };

    public bool HasEnded(LockLease lease) => ageOf(lease) >= LifetimeOf(lease);

    public LockEntry Expire(LockEntry entry) => Without(entry, HasEnded);

    public LockEntry Acquire(LockEntry entry, StrongStep step, long version)
    {
        var lease = new LockLease(step.Owner!, version, (long)Math.Ceiling(step.Lease.TotalMilliseconds));

        // A delayed request must not shorten a lease on which the holder relies.
        if (entry.Holder == step.Owner)
            return entry with { Leases = entry.Leases.SetItem(0, lease with { Millis = Math.Max(lease.Millis, entry.Leases[0].Millis) }) };
        if (entry.Leases.IsEmpty || entry.Leases[0].Owner == step.Owner)
            return entry with { Token = version, Leases = [lease, .. entry.Leases.Skip(1)] };
        long waiterMillis = Math.Min(lease.Millis, (long)StrongStep.WaiterLeaseMax.TotalMilliseconds);
        return step.Waits ? Wait(entry, lease with { Millis = waiterMillis }) : entry;
    }

    // Most polls of a waiter change nothing, so they cost a read.
    private LockEntry Wait(LockEntry entry, LockLease lease)
    {
        if (entry.Leases.FirstOrDefault(other => other.Owner == lease.Owner) is { } place)
            return ageOf(place) < LifetimeOf(place) / 4 ? entry : entry with { Leases = entry.Leases.Replace(place, lease) };
        return entry.Leases.Length < LeasesMax ? entry with { Leases = entry.Leases.Add(lease) } : entry;
    }

    private static LockEntry Without(LockEntry entry, Func<LockLease, bool> ends) => entry.Leases.Any(ends)
        ? new LockEntry(entry.Name, ends(entry.Leases[0]) ? 0 : entry.Token, [.. entry.Leases.Where(lease => !ends(lease))])
        : entry;
}
