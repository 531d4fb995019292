using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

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

    [Fact]
    public Task A_put_beside_a_command_is_kept_or_refused() => shared.RunAsync(output, async cluster =>
    {
        using var client = AkkaKvClient.Connect(cluster.Nodes[1].Url);
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        for (int round = 0; round < 100; round++)
        {
            redis.Ask("set k 5");
            CausalContext? read = (await client.GetAsync(KeyOf(0))).Value.Context;

            ValueTask<KvResult<WriteReceipt>> put = client.PutAsync(KeyOf(0), new PutRequest("100"u8.ToArray(), Context: read));
            string incremented = redis.Ask("incr k");

            (incremented, (await put).Error?.Code, redis.Ask("get k")).ShouldBeOneOf((":101", null, "$101"), (":6", KvErrorCode.PreconditionFailed, "$6"));
        }
    });

    [Fact]
    public Task Only_KV_SET_makes_siblings_in_a_database() => shared.RunAsync(output, async cluster =>
    {
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Pipeline("set k a", "kv.set k b")[1].ShouldEndWith("$siblings :2");

        (await cluster.Nodes[1].Http.PutAsync("/kv/db0/k", "c")).Status.ShouldBe(204);

        redis.Ask("kv.get k").ShouldEndWith("$values *1 $c");
    });

    [Theory]
    [InlineData(2)]
    [InlineData(100)]
    public Task A_pipeline_in_a_strong_database_keeps_its_order(int keys) => shared.RunAsync(output, cluster => Task.Run(() =>
    {
        using RawClient writer = new(cluster.Nodes[0].ClientPort()), reader = new(cluster.Nodes[1].ClientPort());
        (writer.Ask("select 16"), reader.Ask("select 16")).ShouldBe(("+OK", "+OK"));
        string[] names = [.. Enumerable.Range(0, keys).Select(key => $"ordered-{keys}-{key}")];
        for (int round = 1; round <= 10; round++)
        {
            // The first write takes longest, because it is large.
            writer.Send(names.Select((name, at) => RawClient.Resp("set", name, $"{round}".PadRight(at == 0 ? 50_000 : 0))));
            while (reader.Ask($"get {names[^1]}") != $"${round}")
                continue;

            reader.Pipeline([.. names.Select(name => $"get {name}")]).Select(reply => reply.TrimEnd()).ShouldAllBe(reply => reply == $"${round}");
            names.Select(_ => writer.Read()).ShouldAllBe(reply => reply == "+OK");
        }

        writer.Pipeline($"lpush {names[0]} a", $"incr {names[1]}", "del s1", "sadd s2 a", "srem s2 a").Select(reply => reply.Split(' ')[0])
            .ShouldBe(["-WRONGTYPE", ":11", ":0", ":1", ":1"]);
    }));

    [Theory]
    [InlineData(ContentTypes.Structured, """{"name":"Ann","age":7}""", "/name")]
    [InlineData(ContentTypes.Structured, """{"name":"Ann","age":7}""", "")]
    [InlineData("text/plain", "tea", "")]
    public Task A_value_of_HTTP_gets_no_second_type_that_a_command_would_discard(string type, string document, string path) =>
        shared.RunAsync(output, async cluster =>
        {
            using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
            var key = EntryKey.FromText("db0", $"{document}{path}");
            (await client.PutAsync(key, new PutRequest(Encoding.UTF8.GetBytes(document), type))).Error.ShouldBeNull();
            Sibling before = (await client.GetAsync(key)).Value.Siblings.ShouldHaveSingleItem();

            (await client.UpdateAsync(key, new Update().Include(path, "x"))).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);

            (await client.GetAsync(key)).Value.Siblings.ShouldHaveSingleItem().Tag.ShouldBe(before.Tag);
        });

    private static EntryKey KeyOf(int database) => EntryKey.FromText(database < 16 ? $"db{database}" : $"strong:db{database}", "k");

    private static async Task<HttpStatusCode> PostAsync(NodeProcess node, int database, string update)
    {
        using var body = new StringContent(update, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await Http.PostAsync(new Uri(node.Url, $"/kv/{KeyOf(database).Bucket}/k"), body);
        return response.StatusCode;
    }
}
