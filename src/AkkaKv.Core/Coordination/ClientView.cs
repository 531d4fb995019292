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
        return new EntrySnapshot(SiblingsOf(set, now.ToUnixTimeMilliseconds(), policy.WithoutValues), context, report);
    }

    /// <summary>The visible plain values, and then the structured one.</summary>
    public static Sibling[] SiblingsOf(SiblingSet set, long nowMillis, bool withoutValues)
    {
        SiblingSet plain = set.WithoutEntries().WithoutHidden(nowMillis);
        ValueContent? structured = set.HasPaths ? StructuredValue.Read(set, nowMillis) : null;
        var siblings = new Sibling[plain.Count + (structured is null ? 0 : 1)];
        for (int at = 0; at < plain.Count; at++)
        {
            (Dot dot, ValueContent content) = plain.Values[at];
            siblings[at] = Show(dot.ToString(), Layers.Ranked(set, content));
        }

        if (structured is null)
            return siblings;
        string tag = StructuredValue.TagOf(structured);
        if (withoutValues)
            structured = structured with { Payload = default, OmittedBytes = structured.Payload.Length };
        siblings[^1] = Show(tag, Layers.Ranked(set, structured));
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
