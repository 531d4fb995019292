using AkkaKv.Api;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The reply to a client for a sibling set.</summary>
internal static class ClientView
{
    public static EntrySnapshot Of(SiblingSet set, RequestPlan plan, QuorumReport report, DateTimeOffset now, bool withoutContext)
    {
        if (set.Seen.IsEmpty)
            return new EntrySnapshot([], null, report);
        CausalContext? context = withoutContext ? null : plan.Seal.Seal(plan.Key, set.Seen);
        return new EntrySnapshot(Siblings(set, now.ToUnixTimeMilliseconds()), context, report);
    }

    private static Sibling[] Siblings(SiblingSet set, long nowMillis)
    {
        var siblings = new Sibling[set.VisibleAt(nowMillis)];
        int next = 0;
        foreach (VersionedValue value in set.Values)
        {
            if (value.Content.IsVisibleAt(nowMillis))
                siblings[next++] = Show(value);
        }

        return siblings;
    }

    private static Sibling Show(VersionedValue value) => new(
        value.Dot.ToString(),
        value.Content.Payload,
        value.Content.ContentType,
        DateTimeOffset.FromUnixTimeMilliseconds(value.Content.WrittenAtMillis),
        value.Content.ExpiresAtMillis == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(value.Content.ExpiresAtMillis))
    {
        OmittedBytes = value.Content.OmittedBytes,
    };
}
