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
        return new EntrySnapshot(SiblingsOf(set, now.ToUnixTimeMilliseconds(), policy.WithoutValues, policy.ForCommands), context, report);
    }

    /// <summary>The visible plain values, and then the structured one.</summary>
    public static Sibling[] SiblingsOf(SiblingSet set, long nowMillis, bool withoutValues, bool forCommands = false)
    {
        SiblingSet plain = set.WithoutEntries().WithoutHidden(nowMillis);
        DotView? root = set.HasPaths && StructuredValue.VisibleOf(set, nowMillis) is { Exists: true } visible ? visible : null;
        var siblings = new Sibling[plain.Count + (root is null ? 0 : 1)];
        for (int at = 0; at < plain.Count; at++)
        {
            (Dot dot, ValueContent content) = plain.Values[at];
            siblings[at] = Show(dot.ToString(), Layers.Ranked(set, content));
        }

        if (root is { } structure)
            siblings[^1] = forCommands ? ForCommands(set, structure) : AsJson(set, structure, withoutValues);
        return siblings;
    }

    private static Sibling AsJson(SiblingSet set, DotView root, bool withoutValues)
    {
        ValueContent value = StructuredValue.ContentOf(root, ValueReader.Read(root));
        ValueContent shown = withoutValues ? value with { Payload = default, OmittedBytes = value.Payload.Length } : value;
        return Show(StructuredValue.TagOf(value), Layers.Ranked(set, shown));
    }

    // The entries are immutable, so a reader may decode them outside the event loop.
    private static Sibling ForCommands(SiblingSet set, DotView root) =>
        Show(tag: "", Layers.Ranked(set, StructuredValue.ContentOf(root, payload: default))) with
        {
            OmittedBytes = (int)root.Summary.LiveBytes,
            Decode = () => CommandView.Of(root),
        };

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
