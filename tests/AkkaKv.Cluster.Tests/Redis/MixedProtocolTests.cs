using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>A key has one value, whichever protocol has written it.</summary>
[Collection(nameof(SharedCluster))]
public sealed class MixedProtocolTests(ITestOutputHelper output, SharedCluster shared)
{
    private static readonly HttpClient Http = new();

    [Theory]
    [InlineData("hset k n 100", "'increment','path':'/n'", 200, "hincrby k n 1", ":102")]
    [InlineData("set k 100", "'increment','path':''", 200, "incr k", ":102")]
    [InlineData("set k 100 exat 4000000000", "'increment','path':''", 200, "expiretime k", ":4000000000")]
    [InlineData("hset k n 100", "'reset','path':'/n'", 200, "hget k n", "$0")]
    [InlineData("rpush k 100", "'increment','path':'/0'", 200, "lpop k", "$101")]
    [InlineData("set k 9223372036854775807", "'increment','path':''", 409, "get k", "$9223372036854775807")]
    [InlineData("set k tea", "'set','path':'','value':['a']", 200, "lpop k", "$a")]
    [InlineData("set k tea", "'expire','path':'','ttl':'1h'", 200, "persist k", ":1")]
    [InlineData("sadd k a", "'push','path':'','values':['b']", 409, "smembers k", "*1 $a")]
    [InlineData("sadd k a", "'merge','path':'','value':{'b':1}", 409, "smembers k", "*1 $a")]
    [InlineData("sadd k a", "'include','path':'','values':['\\u0001']", 409, "smembers k", "*1 $a")]
    [InlineData("hset k f a", "'set','path':'/f/g','value':1", 409, "hget k f", "$a")]
    [InlineData("hset k f a", "'enable','path':'/f'", 409, "hget k f", "$a")]
    [InlineData("zadd k 1 a", "'set','path':'/$sorted/b','value':'tea'", 409, "zcard k", ":1")]
    [InlineData("xadd k 1-1 f a", "'set','path':'/$stream/e~1x','value':'tea'", 409, "xlen k", ":1")]
    [InlineData("del k", "'set','path':'','value':{'$stream':{'a':'b'}}", 200, "hgetall k", "*2 $$stream ${\"a\":\"b\"}")]
    [InlineData("del k", "'set','path':'/n','value':{'$conflict':['100',{'$counter':1}]}", 200, "hincrby k n 1", ":102")]
    public Task An_update_builds_on_a_value_of_Redis_or_changes_nothing(string write, string operation, int status, string read, string reply) =>
        shared.RunAsync(output, async cluster =>
        {
            using var redis = new RawClient(cluster.Nodes[0].ClientPort());
            foreach (int database in new[] { 0, 16 })
            {
                redis.Pipeline($"select {database}", write);

                ((int)await PostAsync(cluster.Nodes[1], database, $"[{{'op':{operation}}}]".Replace('\'', '"'))).ShouldBe(status);

                redis.Ask(read).ShouldBe(reply, $"database {database}");
            }
        });

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task Random_changes_over_HTTP_dotnet_and_Redis_agree_with_one_model(int database) => shared.RunAsync(output, async cluster =>
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var model = new KeyModel(random);
        using var client = AkkaKvClient.Connect(cluster.Nodes[2].Url);
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Ask($"select {database}");
        for (int number = 0; number < 500; number++)
        {
            (string before, ModelStep step, NodeProcess node) = (model.Read.Reply, model.Next(), cluster.Nodes[random.Next(3)]);
            int protocol = step.Update is null ? 0 : random.Next(3);
            string where = $"step {number}: {step.Command} by protocol {protocol}, after {before}";
            if (protocol == 0)
                redis.Ask(step.Command).StartsWith('-').ShouldBe(!step.Fits, where);
            else if (protocol == 1)
                ((int)await PostAsync(node, database, Encoding.UTF8.GetString(step.Update!.ToPut().Value.Span))).ShouldBe(step.Fits ? 200 : 409, where);
            else
                ((await client.UpdateAsync(KeyOf(database), step.Update!)).Error?.Code).ShouldBe(step.Fits ? null : KvErrorCode.UpdateFailed, where);

            redis.Pipeline("type k", model.Read.Command).ShouldBe([$"+{model.Type}", model.Read.Reply], where);
            (await client.GetAsync(KeyOf(database))).Value.Siblings.SelectMany(one => Regex.Matches(Encoding.UTF8.GetString(one.Value.Span), @"[$\w]+"))
                .Select(word => word.Value).Where(word => word is not ("$counter" or "$set" or "$sorted")).ToArray().ShouldBe([.. model.Shown], where);
        }
    });

    [Theory]
    [InlineData("set k 100", "incrby k", "")]
    [InlineData("hset k n 100", "hincrby k n", "/n")]
    public Task Concurrent_increments_of_both_protocols_all_count(string write, string increment, string path) => shared.RunAsync(output, async cluster =>
    {
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        for (int round = 0; round < 30; round++)
        {
            redis.Ask(write);
            Task<HttpStatusCode[]> updates = Task.WhenAll(cluster.Nodes.Select(node => PostAsync(node, 0, $$"""[{"op":"increment","path":"{{path}}"}]""")));
            for (int count = 0; count < 5; count++)
                redis.Ask($"{increment} 1");

            (await updates).ShouldAllBe(status => status == HttpStatusCode.OK);
            redis.Ask($"{increment} 0").ShouldBe(":108", $"round {round}");
        }
    });

    [Theory]
    [InlineData(ContentTypes.Structured, """{"name":"Ann","age":7}""", "/name")]
    [InlineData(ContentTypes.Structured, """{"name":"Ann","age":7}""", "")]
    [InlineData(ContentTypes.Structured, """[{"a":"b"}]""", "/0")]
    [InlineData("text/plain", "tea", "")]
    public Task A_document_of_HTTP_keeps_a_value_of_another_type_as_in_any_bucket(string type, string document, string path) =>
        shared.RunAsync(output, async cluster =>
        {
            using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
            var results = new List<string>();
            foreach (EntryKey key in new[] { "db0", "documents" }.Select(bucket => EntryKey.FromText(bucket, $"{document}{path}")))
            {
                (await client.PutAsync(key, new PutRequest(Encoding.UTF8.GetBytes(document), type), new RequestOptions(W: 3))).Error.ShouldBeNull();
                (await client.UpdateAsync(key, new Update().Include(path, "x"))).Error.ShouldBeNull();
                results.Add(string.Join(" beside ", (await client.GetAsync(key)).Value.Siblings.Select(one => Encoding.UTF8.GetString(one.Value.Span))));
            }

            results[0].ShouldMatch(@"\$conflict| beside ");
            results[0].ShouldBe(results[1]);
        });

    private static EntryKey KeyOf(int database) => EntryKey.FromText(database < 16 ? $"db{database}" : $"strong:db{database}", "k");

    private static async Task<HttpStatusCode> PostAsync(NodeProcess node, int database, string update)
    {
        using var body = new StringContent(update, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await Http.PostAsync(new Uri(node.Url, $"/kv/{KeyOf(database).Bucket}/k"), body);
        return response.StatusCode;
    }
}
