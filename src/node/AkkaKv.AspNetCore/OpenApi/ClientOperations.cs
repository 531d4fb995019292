using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using static AkkaKv.AspNetCore.OpenApi.Schemas;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Describes the requests of applications: keys and ids.</summary>
internal static class ClientOperations
{
    private const string Entry = "/kv/{bucket}/{key}";

    private static readonly string[] OfKey = [KvHeaders.Context, KvHeaders.Siblings, KvHeaders.Quorum, KvHeaders.Coordinator, "ETag"];
    private static readonly string[] OfValue = [.. OfKey, KvHeaders.WrittenAt, KvHeaders.Expires, KvHeaders.Untyped];

    private static HttpJson Bodies => PlainJson.Bodies;

    public static void Describe(ApiDocument api)
    {
        DescribeKey(api);
        DescribeManyKeys(api);
        DescribeIds(api);
    }

    private static void DescribeKey(ApiDocument api)
    {
        api.Tag = "Keys";
        api.Add($"GET {Entry}", "get", "Read a key").Query(KvQueryScope.Read).With("header", "If-Match", "If-None-Match", KvHeaders.Stream)
            .Returns(200, "The value, with the content type of its write, or a page of it.", OfValue).As("*/*", Text("binary"))
            .As(SiblingsWriter.PageType, Ref("Page"))
            .Returns(300, "Concurrent values. Merge them, and write the result with the context.", OfKey)
            .As(Operation.Json, Ref("Siblings")).As("multipart/mixed", Text("binary"))
            .Returns(304, "The ETag has not changed.", OfValue)
            .Returns(404, "The key has no value, or no such sibling or path.", OfKey).AsProblem()
            .Returns(412, "The key has another ETag, or the snapshot is gone.", KvHeaders.Problem).AsProblem().Fails(409, 413).AndHead();
        Write(api.Add($"PUT {Entry}", "put", "Write a value"), KvQueryScope.Write).With("header", KvHeaders.Expires, KvHeaders.OriginalTime)
            .Note("The body is stored unchanged, with its content type. Without a context it is kept beside all other values.")
            .Takes("text/plain", Text(), "\"hello\"").Takes(KvHeaders.UnnamedContentType, Text("binary")).Takes("*/*", Text("binary"))
            .Returns(204, "W replicas have the value on disk.", OfKey);
        OfUpdate(api.Add($"POST {Entry}", "update", "Update a structured value"));
        OfUpdate(api.Add($"PATCH {Entry}", "patch", "Update a structured value, as POST does"));
        Write(api.Add($"DELETE {Entry}", "delete", "Delete a key"), KvQueryScope.Delete)
            .Returns(204, "The values are deleted, except those that the context does not cover.", OfKey);
        api.Add($"GET {Entry}/placement", "getPlacement", "Find the owners of a key").Query(KvQueryScope.Placement)
            .Returns(Bodies.PlacementBody).AndHead();
        api.Add("POST /streams/{bucket}", "addStreamEntry", "Add an entry to a stream of Redis").Query(KvQueryScope.Key).Fails(409)
            .Note("`key` is required.").Takes(Bodies.StreamEntryOrder, """{"fields":["item","tea"]}""").Returns(Bodies.StreamEntryBody);
        api.Add("DELETE /streams/{bucket}/{id}", "deleteStreamEntry", "Delete an entry of a stream of Redis").Query(KvQueryScope.Key)
            .Note("`key` is required.").Fails(409).Returns(Bodies.StreamEntryBody);
    }

    private static void OfUpdate(Operation update) => Write(update, KvQueryScope.Update).With("header", KvHeaders.Expires)
        .Takes(Operation.Json, Ref("Update"), """[{"op":"increment","path":"/visits"}]""").Takes("application/merge-patch+json", [])
        .Returns(200, "A result for each operation.", OfKey).As(Operation.Json, ListOf([]));

    private static Operation Write(Operation write, KvQueryScope scope) => write
        .Query(scope).With("header", KvHeaders.Context, OrderHeader.Name, "If-Match", "If-None-Match", KvHeaders.Id).Fails(409, 415, 507)
        .Returns(412, "The key has other values than expected. Nothing was written.", KvHeaders.Siblings, "ETag").AsProblem();

    private static void DescribeManyKeys(ApiDocument api)
    {
        api.Tag = "Many keys";
        OfBatch(api.Add("POST /batch/get", "batchGet", "Read several keys"), "BatchRead", "");
        OfBatch(
            api.Add("POST /batch/put", "batchPut", "Write several keys").With("header", OrderHeader.Name),
            "BatchWrite",
            ",\"value\":\"red\"");
        OfBatch(api.Add("POST /batch/delete", "batchDelete", "Delete several keys").With("header", OrderHeader.Name), "BatchWrite", "");
        api.Add("POST /strong", "executeStrong", "Run steps on strong keys and locks").With("query", "timeout").Fails(409, 507)
            .Takes(StrongJson.Plain.StrongRequestBody, """{"bucket":"strong:b","steps":[{"op":"put","key":"k","value":"v"}]}""")
            .Returns(StrongJson.Plain.StrongResultBody)
            .Returns(412, "A condition has failed, so no step had an effect.").As(StrongJson.Plain.StrongResultBody);
        api.Add("GET /keys/{bucket}", "listKeys", "List keys").Query(KvQueryScope.List).Returns(Bodies.KeyListBody)
            .Note("Send `nextCursor` as `cursor` until a response has none. A short or empty page is not the end.");
        api.Add("GET /keys/{bucket}/count", "countKeys", "Count keys").Query(KvQueryScope.Count).Returns(Bodies.KeyCountBody);
        api.Add("GET /cluster/routing", "getRouting", "Find the owners of all keys")
            .Returns(200, "For each partition, its owners as indexes of the members.", KvHeaders.Cluster, KvHeaders.Node, KvHeaders.Time)
            .As(Bodies.RoutingBody).AndHead();
        Watch(api.Add("GET /watch/{bucket}", "watchBucket", "Watch a bucket"));
        Watch(api.Add("GET /watch", "watchAll", "Watch all buckets"));

        void OfBatch(Operation batch, string result, string value)
        {
            JsonObject entries = ListOf(api.Schemas.Of(Bodies.BatchEntry));
            entries["maxItems"] = Batch.KeysMax;
            batch.Query(KvQueryScope.Batch).Takes(Operation.Json, entries, $$"""[{"bucket":"demo","key":"colour"{{value}}}]""")
                .Note("An entry has `bucket`, and `key` or `keyBase64`. A delete may add `context`. The other members are for a put.")
                .Returns(200, "A result for each entry. Check each for `error`.").As(Operation.Json, ListOf(Ref(result)));
        }
    }

    private static void Watch(Operation watch) => watch.Query(KvQueryScope.Watch).With("header", "Last-Event-ID")
        .Returns(200, "A page of events, or by `Accept` a stream of them.").As(Bodies.KeyEventPageBody).As("text/event-stream", Text());

    private static void DescribeIds(ApiDocument api)
    {
        api.Tag = "Ids";
        api.Add("GET /ids/{scheme}", "nextIds", "Issue unique ids").With("query", "count").Returns(Bodies.IdsBody).Fails(404);
        api.Add("GET /ids/snowflake/{id}", "decodeId", "Decode a Snowflake id").Returns(Bodies.SnowflakeBody);
        api.Add("POST /ids/workers/lease", "leaseWorker", "Lease a worker number, or renew the lease").Returns(Bodies.ClientLease)
            .Note("`holder` is random and new after each start. `nowMillis` must be within a minute of the node's clock.")
            .Takes(Bodies.LeaseOrder, """{"holder":"7c9e6679-7425-40de-944b-e07fc1f90ae7","nowMillis":1767225600000}""");
        api.Add("POST /ids/workers/release", "releaseWorker", "End a lease early").Returns(Bodies.ClientRelease)
            .Note("`lastMillis` is the timestamp of the holder's last id, or 0 if it has made none.")
            .Takes(Bodies.ReleaseOrder, """{"holder":"7c9e6679-7425-40de-944b-e07fc1f90ae7","lastMillis":0}""");
    }
}
