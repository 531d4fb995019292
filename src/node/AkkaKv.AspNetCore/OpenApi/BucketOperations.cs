namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Describes the requests about buckets.</summary>
internal static class BucketOperations
{
    private static HttpJson Bodies => PlainJson.Bodies;

    public static void Describe(ApiDocument api)
    {
        api.Tag = "Buckets";
        api.Add("GET /buckets", "listBuckets", "List the buckets that have keys or settings").Returns(Bodies.BucketList);
        api.Add("GET /buckets/{bucket}", "getBucket", "Describe a bucket").Returns(Bodies.BucketInfo);
        api.Add("PUT /buckets/{bucket}/settings", "configureBucket", "Replace the agreed settings of a bucket").Fails(409)
            .Note("A setting that is left out comes from the nodes' own settings. A request overrides each.")
            .Takes(Bodies.BucketSettings, """{"lastWriteWins":true,"defaultTtl":"30m"}""").Returns(Bodies.BucketReceipt);
        api.Add("PATCH /buckets/{bucket}/settings", "changeBucket", "Change some agreed settings of a bucket").Fails(409)
            .Note("A setting that is left out stays, and `null` removes one.")
            .Takes(Bodies.BucketSettings, """{"defaultTtl":"1h"}""").Returns(Bodies.BucketReceipt);
        api.Add("DELETE /buckets/{bucket}/settings", "resetBucket", "Remove the agreed settings of a bucket").Fails(409)
            .Returns(Bodies.BucketReceipt);
        api.Add("DELETE /buckets/{bucket}/keys", "emptyBucket", "Delete all keys of a bucket").Query(KvQueryScope.Batch).Fails(409)
            .Note("If the bucket's clients name a lower `n`, `r` or `w` than its own, name it here too.").Returns(Bodies.BucketReceipt);
    }
}
