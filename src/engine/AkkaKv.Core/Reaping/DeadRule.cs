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
}
