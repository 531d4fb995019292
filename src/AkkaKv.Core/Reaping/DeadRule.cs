using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping;

/// <summary>Decides whether an object is dead: no client can read a value of it any more.</summary>
internal static class DeadRule
{
    /// <summary>True when each value is a tombstone, or expired for longer than the grace period by this clock.</summary>
    public static bool IsDead(SiblingSet set, DateTimeOffset now, TimeSpan grace)
    {
        if (set.Count == 0 || !set.Intent.IsEmpty)
            return false;
        long nowMillis = now.ToUnixTimeMilliseconds();
        foreach (VersionedValue value in set.WithoutEntries().Values)
        {
            bool expired = value.Content.ExpiresAtMillis != 0 && nowMillis - value.Content.ExpiresAtMillis > (long)grace.TotalMilliseconds;
            if (!value.Content.IsTombstone && !expired)
                return false;
        }

        return !StructuredValue.ExistsAt(set, nowMillis - (long)grace.TotalMilliseconds - 1);
    }

    /// <summary>True when each value is a tombstone or has an expiry: the object is dead or will be.</summary>
    public static bool IsMortal(SiblingSet set)
    {
        foreach (VersionedValue value in set.WithoutEntries().Values)
        {
            if (!value.Content.IsTombstone && value.Content.ExpiresAtMillis == 0)
                return false;
        }

        return set.Count > 0 && !StructuredValue.ExistsAt(set, ValueContent.LastMillis);
    }

    /// <summary>The grace of a dead object on a node that is short of space; null for the usual one.</summary>
    /// <remarks>Leases need the usual grace, and the ids of updates their lifetime.</remarks>
    public static TimeSpan? ShortGraceOf(SiblingSet set, ReapOptions options) => set.AddsValueTo(VersionVector.Empty) ? null
        : !set.HasPaths ? options.ShortGrace
        : new TimeSpan(Math.Clamp(Update.IdLifetime.Ticks, options.ShortGrace.Ticks, options.Grace.Ticks));

    public static (bool IsDead, TimeSpan? ShortGrace) Judge(SiblingSet set, DateTimeOffset now, ReapOptions options) =>
        IsDead(set, now, options.Grace) && IsMortal(set) ? (true, ShortGraceOf(set, options)) : default;

    public static ulong VersionOf(ReadOnlyMemory<byte> encoded) => StableHash.Of(ObjectHead.Shared(encoded).Span);
}
