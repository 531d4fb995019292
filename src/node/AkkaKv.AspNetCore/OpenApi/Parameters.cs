using System.Text.Json.Nodes;
using AkkaKv.Api;
using static AkkaKv.AspNetCore.OpenApi.Schemas;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>The schema and the meaning of each parameter and header.</summary>
internal static class Parameters
{
    public static JsonObject Of(string name, string place) => place switch
    {
        "path" => InPath(name),
        "query" => InQuery(name),
        _ => Header(name),
    };

    public static JsonObject Header(string name) => name switch
    {
        KvHeaders.Cluster => Of(Text(), "The id of the cluster."),
        KvHeaders.Context => Of(Text(), "Names the values that the client has seen. A write with it replaces them."),
        KvHeaders.Coordinator => Of(Text(), "The node that coordinated the request."),
        KvHeaders.Expires => Of(Text(), "The time when the value stops being visible. In a PUT, `never` overrides a default."),
        KvHeaders.Id => Of(Text(), "A write that is repeated with this id takes effect once. For updates and strong keys."),
        KvHeaders.Node => Of(Text(), "The name of the node that responds."),
        KvHeaders.OriginalTime => Of(Text("date-time"), "When a copied value was first written."),
        KvHeaders.Problem => Of(Text(), "For HEAD: the problem, in base64."),
        KvHeaders.Quorum => Of(Text(), "As in `n=3 w=2 got=2 overlapping=true`."),
        KvHeaders.Siblings => Of(Number(0, int.MaxValue), "The number of the key's concurrent values."),
        KvHeaders.Stream => Of(Flag(), "With `false`, a large structured value is refused instead of streamed."),
        KvHeaders.Time => Of(Text("date-time"), "The cluster's time, by which values expire."),
        KvHeaders.Untyped => Of(Text(), "`true` if the value was stored without a content type."),
        KvHeaders.WrittenAt => Of(Text("date-time"), "When the value was written, by the cluster's time."),
        OrderHeader.Name => Of(
            OneOf(EnumText.All<WriteOrder>()),
            "`replace` replaces all values, in turn with other writes. `if-unchanged` does so only if the context is still current."),
        "ETag" => Of(Text(), "The value's tag in quotes; for several values, a hash of their tags."),
        "If-Match" => Of(Text(), "An ETag that the key must have, or `*` for any. While writes are ordered, it is compare-and-swap."),
        "If-None-Match" => Of(Text(), "An ETag that the key must not have, or `*` for any."),
        "Last-Event-ID" => Of(Text(), "Replaces `cursor`."),
        "Retry-After" => Of(Number(0, int.MaxValue), "The seconds until a retry may succeed."),
        "WWW-Authenticate" => Of(Text(), "The schemes Bearer and Basic."),
        "X-Content-Type-Options" => Of(OneOf("nosniff"), "The browser must not guess the type."),
        _ => throw Unknown(name),
    };

    public static JsonObject OfPart(string name) => name switch
    {
        "path" => Of(Text(), "A JSON Pointer into the structured value. Alone it returns that JSON; the following ones return a page."),
        "limit" => Of(Number(0, PartQuery.LimitMax), "The most items of the page; 100 by default. 0 returns the kind and the count."),
        "start" => Of(Number(int.MinValue, int.MaxValue), "The items to skip. `-n` begins n items before the end."),
        "cursor" => Of(Text(), "The `nextCursor` of the last page."),
        "reverse" => Of(Flag(), "Reads from the last item to the first."),
        "member" => Of(Text(), "Only the field or member of this name, with its rank."),
        "from" => Of(Text(), "For a map or a set: the first name of the range."),
        "to" => Of(Text(), "For a map or a set: the first name after the range."),
        "min" => Of(new JsonObject { ["type"] = "number" }, "For a sorted set: the lowest score."),
        "max" => Of(new JsonObject { ["type"] = "number" }, "For a sorted set: the highest score."),
        "snapshot" => Of(Text(), "`new` keeps the version for further pages, which send the `snapshot` of the response."),
        "values" => Of(Flag(), "The page also has the bytes of the key's plain siblings."),
        _ => throw Unknown(name),
    };

    private static JsonObject InPath(string name) => name switch
    {
        "bucket" => Of(Text(), "1 to 64 characters of `a-z A-Z 0-9 . _ -`. A strong bucket has `strong:` before them."),
        "key" => Of(Text(), "Any bytes, percent-encoded. For a zero byte, `.` and `..`, leave it empty and send `?key=` instead."),
        "scheme" => Of(OneOf(EnumText.All<IdScheme>()), "The kind of ids."),
        "id" => Of(Text(), "The id from an earlier response."),
        "file" => Of(Text(), "The name of one of the checkpoint's files."),
        "member" => Of(Text(), "The name of a member."),
        "path" => Of(Text(), "A file of the dashboard, such as `index.html`."),
        "offset" => Of(new JsonObject { ["type"] = "integer", ["format"] = "int64", ["minimum"] = 0 }, "The first byte to read."),
        _ => throw Unknown(name),
    };

    private static JsonObject InQuery(string name) => name switch
    {
        "n" => Of(Number(1, 15), "The replicas of the key. The default is the bucket's, then the cluster's."),
        "r" => Of(QuorumOf("local"), "The replies that a read waits for; at most N."),
        "w" => Of(QuorumOf("local", "each"), "The acknowledgements that a write waits for; at most N."),
        "quorum" => Of(
            OneOf(EnumText.All<QuorumMode>()),
            "With `strict`, only the key's owners count. With `committed`, a read also returns a state that is never taken back."),
        "timeout" => Of(Duration(), "The request's timeout; at most `1m`."),
        "key" => Of(Text(), "Only this key. `+` is a plus sign, not a space."),
        "sibling" => Of(Text(), "The tag of the one value to return."),
        "lww" => Of(Flag(), "Last write wins: replaces all values of the coordinating replica."),
        "ttl" => Of(Duration(), "How long the value is visible, such as `30s`."),
        "merge" => Of(OneOf("json"), "The body is a structured value, which the store merges."),
        "bucket" => Of(Text(), "Only this bucket."),
        "from" => Of(Text(), "Only this key and those after it, by their bytes. A watch takes `start`: all existing keys come first."),
        "values" => Of(Flag(), "Events have the committed values. The bucket needs a history."),
        "before" => Of(Text(), "Only the keys before this one."),
        "sorted" => Of(Flag(), "Lists the keys in the order of their bytes."),
        "descending" => Of(Flag(), "Lists the keys sorted, and the last one first."),
        "prefix" => Of(Text(), "Only the keys that begin with these bytes. `+` is a plus sign, not a space."),
        "cursor" => Of(Text(), "The cursor of the last response, from any node."),
        "limit" => Of(Number(1, KeyQuery.LimitMax), "The most keys of the page."),
        "wait" => Of(Duration(), "The time after which the node responds without events: `15s` by default, at most `1m`."),
        "count" => Of(Number(1, IIdService.CountMax), "The number of ids; 1 by default."),
        _ => throw Unknown(name),
    };

    private static JsonObject QuorumOf(params string[] names) => new() { ["oneOf"] = new JsonArray(Number(1, 15), OneOf(names)) };

    private static JsonObject Of(JsonObject schema, string meaning) => new() { ["description"] = meaning, ["schema"] = schema };

    private static ArgumentException Unknown(string name) => new($"{name} has no description. Add it to {nameof(Parameters)}.");
}
