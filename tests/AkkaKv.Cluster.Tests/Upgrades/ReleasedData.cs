using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The values that tests/Released/write-fixture writes.</summary>
internal static class ReleasedData
{
    private const long Expiry = 4_102_444_800;

    public static async Task CheckAndChangeAsync(ProcessCluster cluster, Fixture fixture)
    {
        await CheckPlainValuesAsync(cluster);
        if (fixture.Has("structures"))
            await CheckAndChangeStructuresAsync(cluster);
        if (fixture.Has("structures") && !fixture.Has("unfounded"))
            await CheckAndChangeStrongKeysAsync(cluster);
        if (fixture.Has("ordered"))
            await CheckAndChangeOrderedValuesAsync(cluster);
        if (fixture.Has("large"))
            await CheckAndChangeLargeValuesAsync(cluster);
        if (fixture.Has("sizes"))
            await CheckNamesAndIdsAsync(cluster);
        if (fixture.Has("renewed"))
        {
            using var redis = new RawClient(cluster.Nodes[0].ClientPort());
            redis.Pipeline("GET renewed", "EXPIRETIME renewed").ShouldBe(["$kept", $":{Expiry}"]);
        }
    }

    public static async Task CheckNamesAndIdsAsync(ProcessCluster cluster)
    {
        string name = new('k', 16 << 10);
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Pipeline($"GET {name}", "GET \"\"", "SELECT 16", $"SCARD {name}", "KEYS kk*").ShouldBe(["$long", "$empty", "+OK", ":2", $"*1 ${name}"]);

        // Both requests are repetitions, so they change nothing.
        using var http = new HttpClient { BaseAddress = cluster.Nodes[0].Url };
        using var update = new StringContent("""{"id":"first","operations":[{"op":"increment","path":""}]}""", null, "application/json");
        (await http.PostAsync("/kv/documents/visits", update)).EnsureSuccessStatusCode();
        using var value = new StringContent("1", new MediaTypeHeaderValue("text/plain"));
        http.DefaultRequestHeaders.Add("Idempotency-Key", "1");
        (await http.PutAsync("/kv/strong:names/busy", value)).EnsureSuccessStatusCode();
        (await ReadAsync(cluster, "documents/visits")).Text.ShouldBe("""{"$counter":1}""");
        (await cluster.Nodes[0].Http.GetAsync("/kv/strong:names/busy")).Text.ShouldBe("250");
    }

    public static async Task CheckPlainValuesAsync(ProcessCluster cluster)
    {
        KvAnswer text = await ReadAsync(cluster, "plain/caf%C3%A9%2F%FF");
        (text.Text, text.ContentType).ShouldBe(("crème", "text/plain"));
        (await ReadAsync(cluster, "plain/siblings")).Texts.ShouldBe(["milk", "tea"]);
        (await ReadAsync(cluster, "plain/deleted")).Texts.ShouldBeEmpty();
        (await ReadAsync(cluster, "plain/expired")).Texts.ShouldBeEmpty();
        (await ReadAsync(cluster, "plain/expires")).Texts.ShouldBe(["later"]);
        using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
        EntrySnapshot expiring = (await client.GetAsync(EntryKey.FromText("plain", "expires"))).Value;
        expiring.Siblings[0].ExpiresAt.ShouldBe(DateTimeOffset.FromUnixTimeSeconds(Expiry));
    }

    public static async Task CheckDocumentAsync(ProcessCluster cluster)
    {
        string cart = (await ReadAsync(cluster, "documents/cart")).Text;
        JsonNode.DeepEquals(JsonNode.Parse(cart), JsonNode.Parse("""
            {"items":{"$set":["milk","tea"]},"visits":{"$counter":1},"open":{"$flag":true},"owner":{"cities":["Bergen","Molde"]}}
            """)).ShouldBeTrue(cart);
    }

    // A smaller quorum would hide a node that cannot read its copy.
    public static Task<KvAnswer> ReadAsync(ProcessCluster cluster, string key) =>
        cluster.Nodes[0].Http.GetAsync($"/kv/{key}?r={cluster.Nodes.Count(node => node.HasStarted)}&quorum=strict");

    private static async Task CheckAndChangeStrongKeysAsync(ProcessCluster cluster)
    {
        (await cluster.Nodes[0].Http.GetAsync("/kv/strong:names/ada")).Texts.ShouldBe(["user 1"]);
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Pipeline("SELECT 16", "GETSET strong no").ShouldBe(["+OK", "$yes"]);
    }

    private static async Task CheckAndChangeStructuresAsync(ProcessCluster cluster)
    {
        await CheckDocumentAsync(cluster);
        (string Command, string Reply)[] conversation =
        [
            ("APPEND string !", ":6"), ("GET string", "$hello!"), ("EXPIRETIME expires", $":{Expiry}"), ("INCR counter", ":42"),
            ("HSET hash c 3", ":1"), ("HMGET hash a b c", "*3 $1 $2 $3"), ("HEXPIRETIME hash FIELDS 2 a b", $"*2 :-1 :{Expiry}"),
            ("LPOP list", "$a"), ("LRANGE list 0 -1", "*2 $b $c"), ("SADD set a b c", ":1"), ("SCARD set", ":3"),
            ("ZADD sorted 2 c", ":1"), ("ZRANGE sorted 0 -1 WITHSCORES", "*6 $a $1 $c $2 $b $2.5"),
            ("PFADD unique a d", ":1"), ("PFCOUNT unique", ":4"),
        ];
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        foreach ((string command, string reply) in conversation)
            redis.Ask(command).ShouldBe(reply, command);
    }

    private static async Task CheckAndChangeOrderedValuesAsync(ProcessCluster cluster)
    {
        (await ReadAsync(cluster, "emptied/before")).Texts.ShouldBeEmpty();
        (await ReadAsync(cluster, "emptied/after")).Texts.ShouldBe(["kept"]);
        (string Command, string Reply)[] conversation =
        [
            ("RPUSH paged-list item-1001", ":1000"),
            ("LRANGE paged-list 0 -1", "*1000" + string.Concat(Enumerable.Range(2, 1000).Select(number => $" $item-{number}"))),
            ("HDEL paged-hash field-1", ":1"), ("HLEN paged-hash", ":999"), ("HMGET paged-hash field-7 field-900", "*2 $y $x"),
            ("SADD paged-set member-7 member-8", ":1"), ("SCARD paged-set", ":1000"),
            ("ZPOPMAX paged-sorted", "*2 $member-7 $2007"), ("ZRANK paged-sorted member-1000", ":998"),
            ("XLEN stream", ":199"), ("XPENDING stream group", "*4 :1 $2-1 $2-1 *1 *2 $ada $1"), ("XADD stream 200-* a c", "$200-2"),
            ("XREADGROUP GROUP group ada COUNT 1 STREAMS stream >", "*1 *2 $stream *1 *2 $4-1 *2 $a $b"),
            ("GETRANGE kept 9999 -1", "$x"), ("EXPIRETIME kept", $":{Expiry}"),
        ];
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        foreach (int database in new[] { 0, 16 })
        {
            foreach ((string command, string reply) in conversation.Prepend(($"SELECT {database}", "+OK")))
                redis.Ask(command).ShouldBe(reply, $"{command} in database {database}");
        }
    }

    private static async Task CheckAndChangeLargeValuesAsync(ProcessCluster cluster)
    {
        (string Command, string Reply)[] conversation =
        [
            ("APPEND edited !", ":50003"), ("GETRANGE edited 49999 -1", "$xyz!"), ("GETRANGE edited 20000 20005", "$middle"),
            ("GETRANGE edited 0 0", "$@"), ("HDEL long-names short", ":1"), ("HGETALL long-names", $"*2 ${new string('n', 70_000)} $long"),
            ("EXISTS source", ":0"), ("SADD drafted 1 5000 5001", ":1"), ("SINTERCARD 2 drafted drafted", ":5001"),
        ];
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        foreach (int database in new[] { 0, 16 })
        {
            foreach ((string command, string reply) in conversation.Prepend(($"SELECT {database}", "+OK")))
                redis.Ask(command).ShouldBe(reply, $"{command} in database {database}");
        }

        (await ReadAsync(cluster, "db0/edited")).Text.ShouldEndWith("xyz!");
    }
}
