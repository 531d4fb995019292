using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>Queries of an index and their answers, between the protocol's records and the wire's.</summary>
internal static class IndexFields
{
    public static V1.IndexQuery ToProto(IndexQuery query) => new()
    {
        View = (uint)query.View,
        Limit = (uint)query.Limit,
        From = Fields.Opaque(query.From),
        Before = Fields.Opaque(query.Before),
        NowMillis = query.NowMillis,
        WithDeleted = query.WithDeleted,
    };

    public static IndexQuery FromProto(V1.IndexQuery query)
    {
        int longest = Math.Max(query.From.Length, query.Before.Length);
        Fields.Require(longest <= IndexQuery.BoundBytesMax, "a bound is at most one byte longer than a name", longest);
        var view = (IndexView)Fields.IntOf(query.View, 0, (int)IndexView.Sums, "a view of the index is known");
        return new(view, Fields.IntOf(query.Limit, 1, KeyQuery.LimitMax, "a query asks for 1 to 1000 keys"))
        {
            From = query.From.Memory,
            Before = query.Before.Memory,
            NowMillis = query.NowMillis,
            WithDeleted = query.WithDeleted,
        };
    }

    public static V1.IndexPart ToProto(IndexPart part) => new()
    {
        Keys = { part.Keys.Select(ToProto) },
        Buckets = { part.Buckets.Select(ToProto) },
        HasMore = part.HasMore,
        LastHash = part.LastHash,
        IsUnexamined = part.IsUnexamined,
    };

    public static IndexPart FromProto(V1.IndexPart part) => new([.. part.Keys.Select(FromProto)], part.HasMore)
    {
        Buckets = [.. part.Buckets.Select(FromProto)],
        LastHash = part.LastHash,
        IsUnexamined = part.IsUnexamined,
    };

    private static V1.IndexedKey ToProto(IndexedKey one) => new()
    {
        Key = Fields.Opaque(one.Key.Bytes),
        Presence = (uint)one.Presence,
        Version = one.Version,
        Bytes = one.Bytes,
        Expires = one.Expires,
    };

    private static IndexedKey FromProto(V1.IndexedKey one) => new(
        Fields.KeyOf(one.Key),
        (Presence)Fields.IntOf(one.Presence, 0, (int)Presence.Unsure, "the presence of a key is known"),
        one.Version,
        Fields.BytesOf(one.Bytes),
        one.Expires);

    private static V1.BucketSum ToProto(BucketSum one) => new()
    {
        Bucket = one.Bucket,
        Keys = (uint)one.Sum.Keys,
        Expiring = (uint)one.Sum.Expiring,
        Unsure = (uint)one.Sum.Unsure,
        Listed = (uint)one.Sum.Listed,
        Bytes = one.Sum.Bytes,
        Digest = one.Sum.Digest,
    };

    private static BucketSum FromProto(V1.BucketSum one) => new(
        Fields.TextOf(one.Bucket, byte.MaxValue, "the length of a bucket fits a byte"),
        new(CountOf(one.Keys), CountOf(one.Expiring), CountOf(one.Unsure), CountOf(one.Listed), Fields.BytesOf(one.Bytes), one.Digest));

    private static int CountOf(uint keys) => Fields.IntOf(keys, 0, int.MaxValue, "an index has fewer than 2^31 keys");
}
