using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Architecture.Tests;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The values that tests/Released/write-fixture writes.</summary>
internal static class ReleasedData
{
    private const long Expiry = 4_102_444_800;

    public static void Extract(string fixture, string directory)
    {
        using FileStream file = File.OpenRead(Path.Combine(SourceTree.Root, "tests", "Released", fixture + ".tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, directory, overwriteFiles: true);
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

    public static async Task CheckAndChangeStructuresAsync(ProcessCluster cluster)
    {
        string cart = (await ReadAsync(cluster, "documents/cart")).Text;
        JsonNode.DeepEquals(JsonNode.Parse(cart), JsonNode.Parse("""
            {"items":{"$set":["milk","tea"]},"visits":{"$counter":1},"open":{"$flag":true},"owner":{"cities":["Bergen","Molde"]}}
            """)).ShouldBeTrue(cart);
        (await cluster.Nodes[0].Http.GetAsync("/kv/strong:names/ada")).Texts.ShouldBe(["user 1"]);

        (string Command, string Reply)[] conversation =
        [
            ("APPEND string !", ":6"), ("GET string", "$hello!"), ("EXPIRETIME expires", $":{Expiry}"), ("INCR counter", ":42"),
            ("HSET hash c 3", ":1"), ("HMGET hash a b c", "*3 $1 $2 $3"), ("HEXPIRETIME hash FIELDS 2 a b", $"*2 :-1 :{Expiry}"),
            ("LPOP list", "$a"), ("LRANGE list 0 -1", "*2 $b $c"), ("SADD set a b c", ":1"), ("SCARD set", ":3"),
            ("ZADD sorted 2 c", ":1"), ("ZRANGE sorted 0 -1 WITHSCORES", "*6 $a $1 $c $2 $b $2.5"),
            ("PFADD unique a d", ":1"), ("PFCOUNT unique", ":4"), ("SELECT 16", "+OK"), ("GETSET strong no", "$yes"),
        ];
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        foreach ((string command, string reply) in conversation)
            redis.Ask(command).ShouldBe(reply, command);
    }

    // A smaller quorum would hide a node that cannot read its copy.
    public static Task<KvAnswer> ReadAsync(ProcessCluster cluster, string key) =>
        cluster.Nodes[0].Http.GetAsync($"/kv/{key}?r={cluster.Nodes.Count}&quorum=strict");
}
