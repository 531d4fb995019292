using AkkaKv.Api;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The reply to a client for a sibling set.</summary>
internal static class ClientView
{
    public static EntrySnapshot Of(SiblingSet set, RequestPlan plan, QuorumReport report, DateTimeOffset now, ReadPolicy policy)
    {
        if (set.Seen.IsEmpty)
            return new EntrySnapshot([], null, report);
        CausalContext? context = policy.WithoutContext ? null : plan.Seal.Seal(plan.Key, set.Seen);
        Sibling[] plain = Siblings(set.WithoutEntries(), now.ToUnixTimeMilliseconds());
        if (!set.HasPaths || StructuredValue.Read(set, now.ToUnixTimeMilliseconds()) is not { } structured)
            return new EntrySnapshot(plain, context, report);
        string tag = StructuredValue.TagOf(structured);
        if (policy.WithoutValues)
            structured = structured with { Payload = default, OmittedBytes = structured.Payload.Length };
        return new EntrySnapshot([.. plain, Show(tag, structured)], context, report);
    }

    private static Sibling[] Siblings(SiblingSet set, long nowMillis)
    {
        var siblings = new Sibling[set.VisibleAt(nowMillis)];
        int next = 0;
        foreach (VersionedValue value in set.Values)
        {
            if (value.Content.IsVisibleAt(nowMillis))
                siblings[next++] = Show(value.Dot.ToString(), value.Content);
        }

        return siblings;
    }

    private static Sibling Show(string tag, ValueContent content) => new(
        tag,
        content.Payload,
        content.ContentType,
        DateTimeOffset.FromUnixTimeMilliseconds(content.WrittenAtMillis),
        content.ExpiryTime())
    {
        OmittedBytes = content.OmittedBytes,
    };
}
