using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The reply to a client for a sibling set.</summary>
internal static class ClientView
{
    /// <param name="wholeBytesMax">A larger paged value is read only in parts.</param>
    public static KvResult<EntrySnapshot> Of(IActorContext context, StoreKey key, SiblingSet set, ValueQuery query, long wholeBytesMax)
    {
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        if (!set.IsPaged && query.Part is null)
            return new EntrySnapshot(SiblingsOf(set, now, query.WithoutValues, query.ForCommands), null, null);
        if (query.Part?.Command is { } command)
        {
            Sibling[] found = SiblingsOf(set, now, withoutValues: false, forCommands: true);
            KvResult<ValuePart> effect = CommandQueries.Run(command, found, !set.Seen.IsEmpty, now, query.ObjectBytesMax);
            return effect.Error is { } refusal ? refusal : new EntrySnapshot([], null, null) { Part = effect.Value };
        }

        long bytes = query.Part is null ? StructuredValue.VisibleOf(set, now).Summary.LiveBytes : 0;
        bool isOutline = query.Part is not null || bytes > wholeBytesMax;
        if (bytes > wholeBytesMax && !query.WithoutValues)
            return PartErrors.TooLarge(bytes);
        bytes += set.StoredPlain.Sum(static value => value.Content.Payload.Length);
        if (!query.WithoutValues && query.ObjectBytesMax > 0 && bytes > query.ObjectBytesMax)
            return RequestErrors.ObjectTooLarge(bytes, query.ObjectBytesMax);
        SiblingSet shown = query.WithoutValues ? set.WithoutPayloads() : set;
        Sibling[] siblings = SiblingsOf(shown, now, query.WithoutValues || isOutline, query.ForCommands && !isOutline, isOutline);
        KvResult<ValuePart>? part =
            query.Part is null ? default(KvResult<ValuePart>?) : PartSnapshots.Read(context, key, set, query.Part, now);
        return part?.Error is { } error ? error : new EntrySnapshot(siblings, null, null) { Part = part?.Value };
    }

    public static KvResult<EntrySnapshot> WithContext(
        KvResult<EntrySnapshot> read, VersionVector seen, RequestPlan plan, ReadPolicy policy, QuorumReport report) =>
        read.ValueOrDefault is { } entry
            ? entry with { Context = seen.IsEmpty || policy.WithoutContext ? null : plan.Seal.Seal(plan.Key, seen), Quorum = report }
            : read;

    /// <summary>The visible plain values, and then the structured one.</summary>
    /// <param name="isOutline">A paged value is not read, so its size is that of its entries.</param>
    public static Sibling[] SiblingsOf(
        SiblingSet set, long nowMillis, bool withoutValues, bool forCommands = false, bool isOutline = false, bool withTags = true)
    {
        SiblingSet plain =
            set.Plain is [] or [{ Content.IsTombstone: true }] ? SiblingSet.Empty : set.WithoutEntries().WithoutHidden(nowMillis);
        DotView? root = set.HasPaths && StructuredValue.VisibleOf(set, nowMillis) is { Exists: true } visible ? visible : null;
        var siblings = new Sibling[plain.Count + (root is null ? 0 : 1)];
        for (int at = 0; at < plain.Count; at++)
        {
            (Dot dot, ValueContent content) = plain.Values[at];
            siblings[at] = Show(withTags ? dot.ToString() : "", Layers.Ranked(set, content));
        }

        if (root is { } structure)
            siblings[^1] = forCommands ? ForCommands(set, structure) : AsJson(set, structure, withoutValues, isOutline);
        return siblings;
    }

    private static Sibling AsJson(SiblingSet set, DotView root, bool withoutValues, bool isOutline)
    {
        ValueContent value = StructuredValue.ContentOf(root, isOutline && set.IsPaged ? default : ValueReader.Read(root));
        int bytes = value.Payload.IsEmpty ? int.CreateSaturating(root.Summary.LiveBytes) : value.Payload.Length;
        ValueContent shown = withoutValues ? value with { Payload = default, OmittedBytes = bytes } : value;
        return Show(set.IsPaged ? $"s-{root.Tree.Digest:x16}" : StructuredValue.TagOf(value), Layers.Ranked(set, shown));
    }

    // Unless they are paged, a reader may decode the entries outside the event loop.
    private static Sibling ForCommands(SiblingSet set, DotView root) =>
        Show(tag: "", Layers.Ranked(set, StructuredValue.ContentOf(root, payload: default)), root);

    private static Sibling Show(string tag, ValueContent content, DotView? entries = null) => new(
        tag,
        content.Payload,
        content.ContentType,
        DateTimeOffset.FromUnixTimeMilliseconds(content.WrittenAtMillis),
        content.ExpiryTime())
    {
        OmittedBytes = int.CreateSaturating(entries?.Summary.LiveBytes ?? content.OmittedBytes),
        Entries = entries is { } root ? new CommandView(root) : null,
    };
}
