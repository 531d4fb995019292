using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping;

/// <summary>How long a dead object must stay for what it remembers, apart from the grace.</summary>
/// <param name="Ids">The lifetime of its request ids and counter resets; zero without any.</param>
/// <param name="Lease">The lifetime of its longest lease, which no wall clock may shorten.</param>
/// <param name="WrittenAtMillis">Its latest write or expiry.</param>
internal readonly record struct Retention(TimeSpan Ids, TimeSpan Lease, long WrittenAtMillis)
{
    // A process that has just started cannot tell whether its clock has leapt.
    private static readonly TimeSpan IdsByWallClock = TimeSpan.FromDays(1);

    public static Retention Of(StoreKey key, SiblingSet set, ReapOptions options)
    {
        long writtenAt = set.HasPaths ? set.Entries.Summary.WrittenAtMillis : 0;
        foreach (VersionedValue value in set.Plain)
            writtenAt = Math.Max(writtenAt, Math.Max(value.Content.WrittenAtMillis, value.Content.ExpiresAtMillis));
        if (!key.IsStrong)
            return new(set.HasPaths ? Limited(Update.IdLifetime) : TimeSpan.Zero, TimeSpan.Zero, writtenAt);
        if (RegisterCodec.Decode(RegisterState.Of(set).Value) is not { } content)
            return new(TimeSpan.Zero, TimeSpan.MaxValue, writtenAt); // A newer release has written it.
        TimeSpan lease = content.Leases.Select(LockRules.LifetimeOf).DefaultIfEmpty().Max();
        bool hasIds = !content.Ids.IsEmpty || set.Entries.Summary.Has(EntryKinds.UpdateId);
        return new(hasIds ? Limited(StrongRequest.IdLifetime) : TimeSpan.Zero, lease, writtenAt);

        TimeSpan Limited(TimeSpan lifetime) => lifetime < options.IdLifetimeMax ? lifetime : options.IdLifetimeMax;
    }

    /// <param name="age">How long this process has held the object, in monotonic time.</param>
    public bool HasEnded(TimeSpan age, TimeSpan grace) => age >= grace && age >= Ids && age >= Lease;

    /// <summary>For a sole member, whose restart ends every message. Its clock then decides only how soon the space is free.</summary>
    public bool HasEndedAfterRestart(TimeSpan age, TimeSpan grace, DateTimeOffset now)
    {
        long millis = now.ToUnixTimeMilliseconds() - WrittenAtMillis;
        return millis >= grace.TotalMilliseconds && (age >= Ids || millis >= IdsByWallClock.TotalMilliseconds) && age >= Lease;
    }
}
