using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Collections, blocking commands and notifications across nodes.</summary>
[Collection(nameof(SharedCluster))]
public sealed class RedisTypeTests(ITestOutputHelper output, SharedCluster shared)
{
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Both_halves_of_a_cut_network_change_one_key_and_all_changes_remain()
    {
        await using var mesh = new PeerMesh();
        await ProcessCluster.RunAsync(output, RedisCluster.Shape with { MemberFor = mesh.MemberFor }, async cluster =>
        {
            using RawClient left = new(cluster.Nodes[0].ClientPort()), right = new(cluster.Nodes[1].ClientPort());
            left.Pipeline("kv.quorum 3 3", "incrby n 10", "sadd s a b", "hset h a 1", "rpush l a", "zadd z 1 a", "pfadd p a");
            mesh.Partition([cluster.Nodes[0]], [cluster.Nodes[1], cluster.Nodes[2]]);
            await Task.WhenAll(cluster.Nodes.Select((node, number) => ProcessCluster.WaitReachableAsync(node, number == 0 ? 1 : 2)));

            left.Pipeline("kv.quorum 1 1", "incr n", "srem s a b", "hset h b 2", "lpush l b", "zadd z 2 b", "pfadd p b")
                .ShouldBe(["+OK", ":11", ":2", ":1", ":2", ":1", ":1"]);
            right.Pipeline("incrby n 5", "sadd s a c", "hset h c 3", "rpush l c", "zadd z 3 c", "pfadd p c")
                .ShouldBe([":15", ":1", ":1", ":2", ":1", ":1"]);
            mesh.Heal();
            await cluster.WaitWholeAsync();

            left.Pipeline("kv.quorum 3 3", "get n", "smembers s", "hvals h", "lrange l 0 -1", "zrange z 0 -1", "pfcount p")[1..]
                .ShouldBe(["$16", "*2 $a $c", "*3 $1 $2 $3", "*3 $b $a $c", "*3 $a $b $c", ":3"]);
            (await cluster.Nodes[2].Http.GetAsync("/kv/db0/s?r=3", accept: null)).Text.ShouldBe("""{"$set":["a","c"]}""");
        });
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Blocked_workers_on_all_nodes_get_each_job_once() => shared.RunAsync(output, async cluster =>
    {
        using var producer = new RawClient(cluster.Nodes[0].ClientPort());
        foreach (int laterCommands in new[] { 0, 40_000 })
        {
            using var gone = new RawClient(cluster.Nodes[0].ClientPort());
            gone.Send(["ping", "blpop jobs 0", .. Enumerable.Repeat("ping", laterCommands)]);
            gone.Read().ShouldBe("+PONG");
        }

        await Wait.UntilAsync("the client has left", () => producer.Ask("info clients").Contains("connected_clients:1\r", StringComparison.Ordinal));
        Task<List<string>>[] workers = [.. Enumerable.Range(0, 6).Select(number => Task.Factory.StartNew(
            () => Work(cluster.Nodes[number % 3]), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        string[] jobs = [.. Enumerable.Range(0, 120).Select(number => $"job-{number}")];
        foreach (string job in jobs.Concat(workers.Select(_ => "end")))
            producer.Ask($"rpush jobs {job}").ShouldStartWith(":");

        (await Task.WhenAll(workers)).SelectMany(done => done).ShouldBe(jobs, ignoreOrder: true);
        producer.Pipeline("exists jobs", "llen working", "blpop jobs other 0.01").ShouldBe([":0", ":6", "*-1"]);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_blocked_command_cannot_keep_the_memory_of_its_pipeline() => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Settings = ["--Limits:RequestBytesInFlightMax=8388608"] }, cluster =>
        {
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            client.Send("*2", "$3", "nop", "$3000000", new string('x', 3_000_000), "blpop q 1");
            client.Read().ShouldStartWith("-ERR");
            client.Read().ShouldStartWith("-BUSY");
            return Task.CompletedTask;
        });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Subscribers_see_the_writes_of_all_nodes_and_are_disconnected_at_a_gap() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
        {
            using RawClient subscriber = new(cluster.Nodes[0].ClientPort()), writer = new(cluster.Nodes[1].ClientPort());
            writer.Ask("config set notify-keyspace-events KEg$").ShouldBe("+OK");
            subscriber.Pipeline("config get notify-keyspace-events", "psubscribe __keyspace@0__:c* n*", "subscribe __keyevent@0__:del")[0]
                .ShouldBe("*2 $notify-keyspace-events $g$KE");
            subscriber.Read().ShouldBe("*3 $subscribe $__keyevent@0__:del :3");

            writer.Ask("sadd cart milk");
            subscriber.Read().ShouldBe("*4 $pmessage $__keyspace@0__:c* $__keyspace@0__:cart $update");
            await cluster.Nodes[2].Http.DeleteAsync("/kv/db0/other", null);
            subscriber.Read().ShouldBe("*3 $message $__keyevent@0__:del $other");
            writer.Ask("publish news 1").ShouldBe(":1");
            subscriber.Read().ShouldBe("*4 $pmessage $n* $news $1");
            subscriber.Ask("punsubscribe n*").ShouldBe("*3 $punsubscribe $n* :2");

            await cluster.Nodes[2].KillAsync();
            await cluster.Nodes[2].RestartAsync();
            Should.Throw<IOException>(subscriber.Read).Message.ShouldNotContain("timed out");
        });

    private static List<string> Work(NodeProcess node)
    {
        using var worker = new RawClient(node.ClientPort());
        var done = new List<string>();
        while (worker.Ask("blmove jobs working left right 0")[1..] is not "end" and var job)
        {
            worker.Ask($"lrem working 1 {job}").ShouldBe(":1", job);
            done.Add(job);
        }

        return done;
    }
}
