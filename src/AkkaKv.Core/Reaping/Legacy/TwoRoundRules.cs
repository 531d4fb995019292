using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>How a <see cref="TwoRoundReaper"/> judges an object.</summary>
internal static class TwoRoundRules
{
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
        DeadRule.IsDead(set, now, options.Grace) && IsMortal(set) ? (true, ShortGraceOf(set, options)) : default;

    public static ulong VersionOf(ReadOnlyMemory<byte> encoded) => StableHash.Of(ObjectHead.Shared(encoded).Span);
}
