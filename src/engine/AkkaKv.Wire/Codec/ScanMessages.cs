using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Wire.Codec;

/// <summary>The connections and the bounds of a scan, and of the queries of an index.</summary>
internal static class ScanMessages
{
    public static MessageClass ClassOf(ReplicaScanRequest scan) => scan.Query?.Known is null ? MessageClass.Bulk : MessageClass.Data;

    public static MessageClass ClassOf(ReplicaScanResponse done) => done.Part is { IsKnown: true } ? MessageClass.Data : MessageClass.Bulk;

    [Checks]
    public static void Check(ReplicaScanRequest scan) =>
        Fields.TextOf(scan.Bucket, StoreKey.BytesMax - 1 - EntryKey.StoredNameBytesMax, "a bucket and its generation fit a key");

    [Checks]
    public static void Check(IndexQuery query)
    {
        int longest = Math.Max(query.From.Length, query.Before.Length);
        Fields.Require(longest <= IndexQuery.BoundBytesMax, "a bound is at most one byte longer than a name", longest);
        Fields.Require(query.Limit is >= 1 and <= KeyQuery.LimitMax, "a query asks for 1 to 1000 keys", query.Limit);
        bool isByName = query.View == IndexView.ByName;
        Fields.Require(isByName || !(query.Descending || query.WithoutGrouped), "only a query by name has an order", (int)query.View);
    }

    [Checks]
    public static void Check(BucketSum sum) => Fields.TextOf(sum.Bucket, byte.MaxValue, "the length of a bucket fits a byte");
}
