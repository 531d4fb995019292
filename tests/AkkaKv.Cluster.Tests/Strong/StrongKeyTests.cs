using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using Medallion.Threading.Redis;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Strong;

public sealed class StrongKeyTests(ITestOutputHelper output)
{
    [Fact]
    public Task Strong_keys_have_one_winner_and_survive_a_lost_disk_a_kill_and_a_restore() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Nodes = 4, HasLongTimeout = true }, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            IStrongBucket tickets = client.StrongBucket("strong:tickets");
            await UseHttpAsync(cluster.Nodes[0].Url);
            StrongResult[] bookings = await Task.WhenAll(Enumerable.Range(0, 12).Select(async guest =>
                (await tickets.ExecuteAsync([Book("{show}1", guest), Book("{show}2", guest)], id: $"{guest}")).Value));
            int winner = bookings.Index().Single(static booking => booking.Item.Succeeded).Index;
            await cluster.RunToolAsync(0, "backup", "create", "--to", "backups");
            await cluster.RunToolAsync(0, "export", "all.jsonl");

            await cluster.Nodes[1].KillAsync();
            Directory.Delete(cluster.Nodes[1].DataDirectory, recursive: true);
            await cluster.Nodes[1].RestartAsync();
            (await cluster.ConnectVotersAsync()).Dispose();
            await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, stop) =>
            {
                await (number == 30 ? cluster.Nodes[2].KillAsync() : Task.CompletedTask);
                (await tickets.UpdateAsync("sold", new Update { Id = $"{number}" }.Increment(""), null, stop)).Value.Succeeded.ShouldBeTrue();
            });
            (await cluster.Nodes[1].Http.GetAsync("/kv/strong:tickets/sold")).Text.ShouldBe("""{"$counter":100}""");

            foreach (string[] command in (string[][])[["import", "all.jsonl"], ["restore", "backups"]])
            {
                (await tickets.DeleteAsync("{show}2", (await tickets.GetAsync("{show}2")).Value.Version)).Value.Succeeded.ShouldBeTrue();
                await cluster.RunToolAsync(0, command);
                (await tickets.GetAsync("{show}2")).Value.Value.ToArray().ShouldBe([(byte)winner]);
            }
        });

    [ToolFact("/usr/bin/python3 -c 'import redis' && node -e 'require(`ioredis`), require(`redlock`)'")]
    [Trait(Tier.Name, Tier.Full)]
    public Task Redis_commands_and_lock_clients_work_in_a_strong_database() => ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
    {
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        await cluster.WaitForPrimariesAsync();
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
        first.Pipeline("select 16", "set k a nx", "set k b nx", "set k c xx", "append k d", "getset k e", "watch {t}a").ShouldBe(
            ["+OK", "+OK", "$-1", "+OK", ":2", "$cd", "+OK"]);
        second.Pipeline("select 16", "multi", "set {t}a 1", "hset {t}b f 1", "exec")[^1].ShouldBe("*2 +OK :1");
        first.Pipeline("multi", "del {t}b", "exec", "hget {t}b f", "dbsize")[2..].ShouldBe(["*-1", "$1", ":3"]);
        first.Pipeline("sadd one member", "smove one two member", "del one two").ShouldBe([":1", ":1", ":1"]);

        // Commands and the updates of other protocols change the same value.
        await using ConnectionMultiplexer redis = await RedisClientTests.ConnectAsync(cluster.Nodes[2], "resp3");
        for (int round = 0; round < 30; round++)
        {
            Task increment = redis.GetDatabase(16).StringIncrementAsync("n");
            (await client.StrongBucket("strong:db16").UpdateAsync("n", new Update().Increment(""))).Value.Succeeded.ShouldBeTrue();
            await increment;
        }

        first.Ask("get n").ShouldBe("$60");
        await RunTransactionsBesideHotWritersAsync(first, redis.GetDatabase(16), client);
        await UseRedisLockAsync(redis.GetDatabase(17));
        foreach ((string program, string script) in new[] { ("/usr/bin/python3", "lock.py"), ("node", "lock.js") })
        {
            (int code, string text) =
                await ChildProcess.RunAsync([program, $"Redis/Scripts/{script}", $"{cluster.Nodes[0].ClientPort()}"], AppContext.BaseDirectory);
            code.ShouldBe(0, text);
        }

        await Task.WhenAll(cluster.Nodes[1].KillAsync(), cluster.Nodes[2].KillAsync());
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 1);
        string[] replies = await Wait.ForAsync("the last node replies", () => Task.FromResult(TryAsk("select 16", "get k", "set k f")));
        replies[1..].ShouldAllBe(reply => reply.StartsWith("-TRYAGAIN", StringComparison.Ordinal));

        // A node closes its connections a few seconds after it has lost its majority.
        string[]? TryAsk(params string[] commands)
        {
            try
            {
                using var raw = new RawClient(cluster.Nodes[0].ClientPort());
                return raw.Pipeline(commands);
            }
            catch (IOException)
            {
                return null;
            }
        }
    });

    private static StrongStep Book(string ticket, int guest) =>
        new(StepKind.Put, Encoding.UTF8.GetBytes(ticket)) { Value = new[] { (byte)guest }, IfVersion = 0 };

    private static async Task RunTransactionsBesideHotWritersAsync(RawClient raw, IDatabase database, AkkaKvClient client)
    {
        Task transactions = Task.Factory.StartNew(
            () =>
            {
                for (int round = 1; round <= 30; round++)
                    raw.Pipeline("multi", "incr {h}n", "rpush {h}log x", "exec")[^1].ShouldEndWith($" :{round}");
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        int[] increments = await Task.WhenAll(Enumerable.Range(0, 6).Select(async writer =>
        {
            int count = 0;
            for (; !transactions.IsCompleted; count++)
            {
                if (writer % 2 == 0)
                    await database.StringIncrementAsync("{h}n");
                else
                    (await client.StrongBucket("strong:db16").UpdateAsync("{h}n", new Update().Increment(""))).Value.Succeeded.ShouldBeTrue();
            }

            return count;
        }));

        await transactions;
        raw.Pipeline("get {h}n", "lpop {h}log", "expire {h}log 100", "llen {h}log", "rename {h}log moved", "persist moved", "del moved", "del moved")
            .ShouldBe([$"${30 + increments.Sum()}", "$x", ":1", ":29", "+OK", ":1", ":1", ":0"]);
    }

    private static async Task UseRedisLockAsync(IDatabase database)
    {
        var mutex = new RedisDistributedLock("mutex", database, static options => options.ExtensionCadence(TimeSpan.FromMilliseconds(100)));
        await using (await mutex.AcquireAsync())
        {
            DateTime? end = await database.KeyExpireTimeAsync("mutex");
            (await mutex.TryAcquireAsync()).ShouldBeNull();
            await Wait.UntilAsync("the lock is extended", async () => await database.KeyExpireTimeAsync("mutex") > end);
        }

        (await database.KeyExistsAsync("mutex")).ShouldBeFalse();
    }

    private static async Task UseHttpAsync(Uri node)
    {
        using HttpClient http = KvHttp.NewClient();
        await SendAsync(412, HttpMethod.Put, "a", ("If-Match", "*"));
        string etag = (await SendAsync(204, HttpMethod.Put, "a", ("If-None-Match", "*"), ("Idempotency-Key", "1"))).Headers.ETag!.Tag;
        await SendAsync(204, HttpMethod.Put, "a", ("If-None-Match", "*"), ("Idempotency-Key", "1"));
        HttpResponseMessage taken = await SendAsync(412, HttpMethod.Put, "b", ("If-None-Match", "*"));
        (await taken.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("current").GetProperty("value").GetString().ShouldBe("a");
        string context = (await SendAsync(204, HttpMethod.Put, "c", ("If-Match", etag))).Headers.GetValues(KvHttp.ContextHeader).Single();
        await SendAsync(412, HttpMethod.Delete, null, ("If-Match", etag));
        await SendAsync(204, HttpMethod.Delete, null, ("If-Match", "*"));
        await SendAsync(412, HttpMethod.Put, "d", (KvHttp.ContextHeader, context));
        await SendAsync(404, HttpMethod.Get, null);

        string[] invalid =
        [
            "", "null", """{"key":"a"}""", """{"op":"put","key":"a"}""", """{"op":"get","key":"a","value":"b"}""",
            """{"op":"delete","key":"a","ifVersoin":1}""", """{"op":"acquire","key":"a","owner":"me"}""", """{"op":"get","key":"\ud800"}""",
            """{"op":"put","key":"a","value":"","fencingToken":0}""", """{"op":"put","key":"a","value":"","ttl":"0s"}""",
        ];
        foreach (string step in invalid)
        {
            using var body = new StringContent($$"""{"bucket":"strong:b","steps":[{{step}}]}""", Encoding.UTF8, "application/json");
            ((int)(await http.PostAsync(new Uri(node, "strong"), body)).StatusCode).ShouldBe(400, step);
        }

        async Task<HttpResponseMessage> SendAsync(int status, HttpMethod method, string? value, params (string Name, string Value)[] headers)
        {
            using var request = new HttpRequestMessage(method, new Uri(node, "/kv/strong:names/ada"));
            request.Content = value is null ? null : new StringContent(value);
            Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
            HttpResponseMessage response = await http.SendAsync(request);
            ((int)response.StatusCode).ShouldBe(status, await response.Content.ReadAsStringAsync());
            return response;
        }
    }
}
