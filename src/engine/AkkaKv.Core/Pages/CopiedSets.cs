using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Reads one key from the copies of several stores, as in a backup.</summary>
public static class CopiedSets
{
    /// <summary>The JSON of so many bytes of entries fits a put with the default limits.</summary>
    public const int WholeBytesMax = 512 << 10;

    public static SiblingSet Merge(IEnumerable<SiblingSet> objects, IReadOnlyList<ObjectBundle> hints) =>
        objects.Concat(hints.Select(static hint => hint.Set)).Aggregate(
            SiblingSet.Empty, static (all, one) => all.IsPaged && ObjectHead.Of(all).Includes(ObjectHead.Of(one)) ? all : all.Merge(one));

    /// <summary>The entries of a structured value of any size, from its JSON. Nothing in it counts as expired.</summary>
    public static KvResult<SiblingSet> Parse(ReadOnlyMemory<byte> json)
    {
        var content = new ValueContent(json, ContentTypes.Structured, WrittenAtMillis: 0);
        var write = new StructuredWrite(content, VersionVector.Empty, ReplacesAll: true, new Dot(1, 1), NowMillis: 0);
        write = write with { WrittenBytesMax = int.MaxValue };
        WriteEffect effect = write.ApplyTo(SiblingSet.Empty);
        return effect.Refusal is { } refusal ? refusal : effect.Set;
    }

    /// <summary>Whether the expiries in the JSON of a structured value leave no key. A hash of Redis ends with its last field.</summary>
    public static bool HasExpired(ReadOnlyMemory<byte> json, string bucket, long nowMillis) =>
        json.Span.IndexOf("\"$expires\""u8) >= 0 && Parse(json).ValueOrDefault is { } set && set.Entries.Summary.HasExpiryBy(nowMillis)
        && StructuredValue.VisibleOf(set, nowMillis) is var rest
        && (!rest.Exists || (RedisDatabases.Contains(bucket) && CommandView.IsEmpty(rest)));

    /// <summary>The structured value at the time of the last write, because a copy does not know the time of its restore.</summary>
    /// <returns>Null for none. A large one has a reader instead of a payload.</returns>
    public static (ValueContent Content, Func<PartQuery, KvResult<ValuePart>>? ReadPart)? StructureOf(SiblingSet set)
    {
        long millis = set.Entries.Summary.WrittenAtMillis;
        foreach (VersionedValue value in set.Plain)
            millis = value.Content.IsTombstone ? millis : Math.Max(millis, value.Content.WrittenAtMillis);
        if (!set.HasPaths || StructuredValue.VisibleOf(set, millis) is not { Exists: true } root)
            return null;
        return root.Summary.LiveBytes <= WholeBytesMax
            ? (StructuredValue.ContentOf(root, ValueReader.Read(root)), null)
            : (StructuredValue.ContentOf(root, payload: default), query => PartReader.Read(root, query));
    }
}
