using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>The events of one node keep their order, so the invalidation of a last write shows that no earlier one is coming.</summary>
/// <remarks>They have a cluster of their own, because a FLUSHALL between tests invalidates all keys some time later.</remarks>
[Trait(Tier.Name, Tier.Full)]
public sealed class TrackingTests(ITestOutputHelper output, DefaultSizeCluster nodes) : IClassFixture<DefaultSizeCluster>
{
    [Theory]
    [InlineData(0, "")]
    [InlineData(1, "bcast")]
    [InlineData(16, "")]
    public Task NOLOOP_hides_only_the_own_writes(int database, string mode) => RunAsync(node: 0, database, (cache, other) =>
    {
        const string Renewal = "eval \"redis.call('get',KEYS[1]) redis.call('pexpire',KEYS[1],999999) return redis.call('get',KEYS[1])\" 1 k";
        cache.Pipeline($"client tracking on noloop {mode}", "get k", "get last");
        foreach (string write in new[] { "set k 1", "incr k", "mset k 1 j 2", "multi", "del j", "incr k", "exec", Renewal, Renewal, "del k" })
            cache.Ask(write).ShouldNotMatch("^[->]");

        other.Pipeline("set last 1");
        cache.Read().ShouldBe(">2 $invalidate *1 $last");
        other.Ask("set k stolen");
        cache.Read().ShouldBe(">2 $invalidate *1 $k");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_script_tracks_the_keys_that_it_has_read_at_any_node(int node) => RunAsync(node, database: 2, (cache, other) =>
    {
        cache.Pipeline("client tracking on optin", "client caching yes", $"eval \"return redis.call('get','read{node}')\" 1 declared");
        cache.Ask("eval \"return redis.call('get',KEYS[1])\" 1 uncached");

        Array.ForEach(["declared", "uncached", $"read{node}"], key => other.Ask($"set {key} 1"));

        cache.Read().ShouldBe($">2 $invalidate *1 $read{node}");
    });

    [Theory]
    [InlineData(3)]
    [InlineData(17)]
    public Task A_change_of_the_expiry_has_its_own_event(int database) => RunAsync(node: 0, database, (subscriber, _) =>
    {
        using var writer = new RawClient(nodes.Cluster.Nodes[1].ClientPort());
        writer.Pipeline($"select {database}", "sadd s a");
        subscriber.Ask($"psubscribe __keyspace@{database}__:e");
        (string Commands, string Event)[] writes =
        [
            ("set e 1", "set"), ("expire e 999", "expire"), ("persist e", "persist"), ("getex e ex 999", "expire"), ("getex e persist", "persist"),
            ("multi;pexpire e 999999;incr n;exec", "expire"), ("eval \"return redis.call('persist','e')\" 1 e", "persist"),
            ("multi;set e 2;expire e 999;exec", "set"), ("expire e 0", "del"), ("rename s e", "(set|update)"), ("expire e 999", "expire"),
        ];
        foreach ((string commands, string name) in writes)
        {
            writer.Pipeline(commands.Split(';'));
            subscriber.Read().ShouldMatch($@"\${name}$", commands);
        }
    });

    private Task RunAsync(int node, int database, Action<RawClient, RawClient> test) => nodes.Cluster.RunAsync(output, cluster =>
    {
        using RawClient listener = new(cluster.Nodes[node].ClientPort()), other = new(cluster.Nodes[node].ClientPort());
        Array.ForEach([listener, other], client => client.Pipeline("hello 3", $"select {database}"));
        test(listener, other);
        return Task.CompletedTask;
    });
}
