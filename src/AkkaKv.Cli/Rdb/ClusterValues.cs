using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Clusters;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Rdb;

/// <summary>A key of any size as Redis clients see it. The members of a large one are read page by page, at each enumeration.</summary>
internal static class ClusterValues
{
    /// <returns>Null for an absent key.</returns>
    /// <exception cref="AkkaKvException">The read has failed.</exception>
    public static async Task<TimedValue?> ReadAsync(OwnerReads reads, EntryKey key, CancellationToken cancellation)
    {
        ValueSnapshot opened = (await reads.OpenAsync(key, cancellation)).Value;
        return await OfAsync(opened.Entry.Siblings, opened, cancellation);
    }

    /// <param name="large">Takes the place of the structured sibling's bytes; null if it has them.</param>
    public static async Task<TimedValue?> OfAsync(IReadOnlyList<Sibling> siblings, ValueSnapshot? large, CancellationToken cancellation)
    {
        if (large is null || StoredValue.ChosenOf(siblings) is not { ContentType: ContentTypes.Structured } chosen)
            return Of(StoredValue.Of(siblings));
        long? end = chosen.ExpiresAt?.ToUnixTimeMilliseconds();
        if (large.Entry.Part!.IsComplete)
            return Of(StoredValue.Of(await JsonOfAsync(large, cancellation), chosen.ContentType, end));
        (CollectionType? type, ValueSnapshot items) = large.Entry.Part switch
        {
            { Kind: PartKind.Map, Count: 1, Items: [{ Name: CollectionReader.StreamField } rows] } =>
                (CollectionType.Stream, await large.OpenAsync(rows, cancellation)),
            { Kind: PartKind.Map } => (CollectionType.Hash, large),
            { Kind: PartKind.List } => (CollectionType.List, large),
            { Kind: PartKind.Set } => (CollectionType.Set, large),
            { Kind: PartKind.SortedSet } => (CollectionType.SortedSet, large),
            _ => (default(CollectionType?), large),
        };
        var members = items.ReadItemsAsync(cancellation).Select((item, stop) => MemberOfAsync(items, item, stop));
        return new(type is { } known ? new RdbValue.Items(known, members.ToBlockingEnumerable(cancellation)) : RdbValue.Structure, end);
    }

    private static TimedValue? Of(StoredValue? value) => value is null ? null : new(RdbValue.Of(value), value.ExpiresAt);

    private static async ValueTask<Member> MemberOfAsync(ValueSnapshot parent, PartItem part, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> json =
            part.IsOmitted ? await JsonOfAsync(await parent.OpenAsync(part, cancellation), cancellation) : part.Value;
        Item item = parent.Kind switch
        {
            PartKind.Set => new Item([]),
            PartKind.SortedSet => CollectionReader.Parse(json, CollectionReader.ScoredItemOf) ?? throw RedisException.WrongType,
            _ => CollectionReader.Parse(json, CollectionReader.ItemOf) with { ExpiresAt = part.ExpiresAt?.ToUnixTimeMilliseconds() },
        };
        return new Member(BinaryText.Decode(part.Name ?? ""), item);
    }

    private static async Task<byte[]> JsonOfAsync(ValueSnapshot value, CancellationToken cancellation)
    {
        using var json = new MemoryStream();
        await value.CopyToAsync(json, cancellation);
        return json.ToArray();
    }
}
