using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Expiry;

/// <summary>Three nodes whose clocks are right, 30 s behind and 30 s ahead.</summary>
public sealed class ExpiryTests
{
    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);
    private static readonly string Large = new('v', 2000);

    private readonly int[] _skews = [0, -30, 30];
    private readonly TestWorld _world = new(
        reaping: ReapOptions.Default with { ShortGrace = TimeSpan.FromSeconds(40) }, expiryInterval: TimeSpan.FromSeconds(1), votes: true);

    public ExpiryTests()
    {
        _world.ClockOf = node => Now.AddSeconds(_skews[Array.IndexOf(Nodes, node)]);
        _world.Adopt(_world.Topology with { Epoch = 2 });
        Pass(10);
    }

    private DateTimeOffset Now => DateTimeOffset.UnixEpoch.AddYears(60) + _world.Now;

    private NodeId[] Nodes => _world.Nodes;

    [Theory]
    [InlineData(0, -30, 30)]
    [InlineData(30, 0, -30)]
    [InlineData(-30, 30, 0)]
    public void A_value_lives_equally_long_on_all_nodes(int first, int second, int third)
    {
        (_skews[0], _skews[1], _skews[2]) = (first, second, third);
        Pass(10);
        _world.Run(Nodes[0], "set k v ex 20").ShouldBe("OK");
        Pass(19);
        Nodes.Count(IsFound).ShouldBe(3);
        Pass(2);
        Nodes.Count(IsFound).ShouldBe(0);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_loss_of_a_member_does_not_move_the_time(int lost)
    {
        _world.Run(Nodes[0], "set k v ex 20").ShouldBe("OK");
        _world.Split(Nodes[lost]);
        Pass(19);
        Nodes.Except([Nodes[lost]]).Count(IsFound).ShouldBe(2);
        Sizes(Stored).Distinct().Count().ShouldBe(1, "a node that is alone frees nothing");
        Pass(2);
        Nodes.Except([Nodes[lost]]).Count(IsFound).ShouldBe(0);
    }

    [Theory]
    [InlineData("set k v", 0)]
    [InlineData("hset k f v", 0)]
    [InlineData("hset k f v", 1)]
    public void An_expired_value_that_a_split_keeps_counts_as_dead_whatever_the_own_clock_says(string write, int alone)
    {
        _world.Run(Nodes[0], write);
        _world.Run(Nodes[0], "expire k 100");
        int[] sizes = Sizes(Stored);
        _world.Split(Nodes[alone]);
        Pass(30);
        _skews[0] = alone == 0 ? 3600 : 0;
        Pass(60);
        _world.Stores[Nodes[0]].DeadOf(Stored).ShouldBeNull();

        Pass(60);
        _world.Stores[Nodes[0]].DeadOf(Stored).ShouldNotBeNull();
        Sizes(Stored)[0].ShouldBe(sizes[0]);
    }

    [Fact]
    public void A_clock_that_jumps_is_outvoted_at_once()
    {
        _world.Run(Nodes[0], "set k v ex 20").ShouldBe("OK");
        _skews[2] = 100_000_000;
        Nodes.Count(IsFound).ShouldBe(3);
        Pass(10);
        Nodes.Count(IsFound).ShouldBe(3);
    }

    [Fact]
    public void A_marker_is_the_same_version_and_wins_each_merge()
    {
        _world.Run(Nodes[0], $"set k {Large} ex 5").ShouldBe("OK");
        SiblingSet whole = Held(Nodes[0]);
        Pass(10);
        SiblingSet marked = Held(Nodes[0]);
        Sizes(Stored).ShouldAllBe(bytes => bytes > 0 && bytes < 60);
        VersionHash.Of(marked).ShouldBe(VersionHash.Of(whole));
        whole.Merge(marked).VisibleAt(0).ShouldBe(0);
        marked.Merge(whole).VisibleAt(0).ShouldBe(0);

        // The digests of a read differ while one replica has the value.
        _world.Stores[Nodes[1]].Set(Stored, SiblingSetCodec.Encode(whole));
        Nodes.Count(node => _world.Get(node, OrderWorld.Key, new RequestOptions(R: 3)).Value.Found).ShouldBe(0);
        Held(Nodes[0]).VisibleAt(0).ShouldBe(0);
        _world.Run(Nodes[1], "append k x").ShouldBe("1");
    }

    [Fact]
    public void A_read_repair_spreads_the_marker_of_a_value_that_the_clocks_have_not_passed()
    {
        _world.Run(Nodes[0], $"set k {Large} ex 500").ShouldBe("OK");
        _world.Stores[Nodes[1]].Set(Stored, SiblingSetCodec.Encode(Held(Nodes[1]).WithExpiryMarkers(long.MaxValue)));

        _world.Get(Nodes[0], OrderWorld.Key, new RequestOptions(R: 3)).Value.Found.ShouldBeFalse();

        Nodes.Count(node => Held(node).VisibleAt(0) == 0).ShouldBe(3);
    }

    [Fact]
    public void A_strong_key_expires_for_a_node_whose_clock_is_far_ahead()
    {
        Strong(StepKind.Put, "brief", Now.AddSeconds(20)).Error.ShouldBeNull();
        Strong(StepKind.Put, "lasting", Now.AddMinutes(30)).Error.ShouldBeNull();
        (_skews[0], _skews[1], _skews[2]) = (3600, 0, 0);
        Pass(19);
        Strong(StepKind.Get, "brief").Value.Steps[0].Version.ShouldNotBe(0);
        _world.Advance(TimeSpan.FromMilliseconds(1600));

        Strong(StepKind.Get, "brief").Value.Steps[0].Version.ShouldBe(0);
        Strong(StepKind.Get, "lasting").Value.Steps[0].Version.ShouldNotBe(0);
    }

    [Fact]
    public void A_marker_does_not_hide_a_value_that_was_set_without_a_majority()
    {
        _world.Run(Nodes[0], "set k v ex 5").ShouldBe("OK");
        Pass(10);
        var content = new ValueContent("x"u8.ToArray(), null, 1) { Yields = true };
        Held(Nodes[0]).Merge(SiblingSet.Empty.Put(VersionVector.Empty, new Dot(77, 1), content)).VisibleAt(0).ShouldBe(1);
    }

    [Fact]
    public void Full_nodes_free_expired_collections_and_strong_values()
    {
        _world.Run(Nodes[0], $"sadd k {Large}").ShouldBe("1");
        _world.Run(Nodes[0], "expire k 5").ShouldBe("1");
        Strong(StepKind.Put, "{t}a", Now.AddSeconds(5)).Error.ShouldBeNull();
        Fill(Nodes);
        Pass(10);
        Sizes(Stored).Concat(Sizes(StoreKey.Holding("strong:s", "{t}a"u8))).ShouldAllBe(bytes => bytes > 0 && bytes < 200);
    }

    [Theory]
    [InlineData("db0", 2000)]
    [InlineData("db0", 100_000)]
    [InlineData("strong:db16", 2000)]
    public void A_hash_is_freed_when_its_last_field_has_expired(string bucket, int bytes)
    {
        foreach (string line in new[] { $"hset k a {new string('v', bytes)} b {Large}", "hexpire k 5 fields 1 a", "hexpire k 30 fields 1 b" })
            new TestTransaction(_world, Nodes[0], bucket, _world.Random.NextUInt64()).Execute(line);
        StoreKey key = StoreKey.Holding(bucket, "k"u8);
        Pass(20);
        Nodes.ShouldAllBe(node => LiveBytesAt(node, key) > Large.Length);
        Pass(80);
        Nodes.ShouldAllBe(node => LiveBytesAt(node, key) < 200);
    }

    [Fact]
    public void An_owner_that_has_missed_a_prolongation_does_not_remove_the_collection()
    {
        NodeId[] owners = _world.CandidatesOf(OrderWorld.Key);
        _world.Run(owners[0], "sadd k m").ShouldBe("1");
        _world.Run(owners[0], "expire k 5").ShouldBe("1");
        _world.Loses = (_, to, message) => to.Node == owners[1] && (OrderWorld.IsAppend(message) || message is ReplicaMergeRequest);
        _world.Run(owners[0], "persist k").ShouldBe("1");
        Pass(40);
        _world.Trace.ShouldContain(one => one.From.Role == ActorRole.Expiry && one.Message is GatewayGetRequest);
        _world.Heal().Length.ShouldBe(1);
    }

    [Fact]
    public void A_collection_stays_while_an_absent_owner_may_have_prolonged_it()
    {
        _world.Run(Nodes[0], $"sadd k {Large}").ShouldBe("1");
        _world.Run(Nodes[0], "expire k 5").ShouldBe("1");
        _world.Split(Nodes[1]);
        Pass(60);
        Sizes(Stored).ShouldAllBe(bytes => bytes > 2000);
        _world.Heal();
        Pass(20);
        Sizes(Stored).ShouldAllBe(bytes => bytes < 200);
    }

    [Fact]
    public void Full_nodes_refuse_growth_and_serve_reads_removals_and_elections()
    {
        _world.Run(Nodes[0], "sadd k a b").ShouldBe("2");
        Strong(StepKind.Put, "{t}a").Error.ShouldBeNull();
        Strong(StepKind.Put, "{t}b").Error.ShouldBeNull();
        Fill(Nodes);
        _world.Run(Nodes[0], "sadd k c").ShouldBe("NotAttempted");
        KvError refusal = Strong(StepKind.Put, "{t}c").Error.ShouldNotBeNull();
        (refusal.Code, refusal.Outcome).ShouldBe((KvErrorCode.InsufficientStorage, KvOutcome.NotAttempted));
        Strong(StepKind.Get, "{t}a").Value.Steps[0].Value.Length.ShouldBe(2000);
        Strong(StepKind.Delete, "{t}a").Error.ShouldBeNull();
        _world.Run(Nodes[0], "srem k a").ShouldBe("1");
        Array.ForEach(Nodes, _world.Restart);
        _world.Adopt(_world.Topology with { Epoch = 2 });
        Pass(3);
        _world.Run(Nodes[0], "del k").ShouldBe("1");
    }

    [Fact]
    public void Any_owner_that_is_short_of_space_reaps_after_the_short_grace()
    {
        _world.Put(Nodes[0], OrderWorld.Key, "v").Error.ShouldBeNull();
        _world.Wait<PutResponse>(_world.Ask(Nodes[0], to => new GatewayDeleteRequest(OrderWorld.Key, null, RequestOptions.Default, to)));
        Fill(_world.CandidatesOf(OrderWorld.Key)[2]);
        Pass(40);
        Sizes(Stored).ShouldAllBe(bytes => bytes > 0);
        Pass(30);
        Sizes(Stored).ShouldAllBe(bytes => bytes == 0);
    }

    [Fact]
    public void Wanted_expiries_are_reported_at_their_time_and_their_values_are_still_freed()
    {
        foreach (string line in new[] { $"set k {Large} px 2300", "set gone 1 px 2300", "set kept 1 px 2300", "sadd s 1", "pexpire s 2300" })
            Execute(line);
        foreach (string key in new[] { "alone", "{t}a" })
            Strong(StepKind.Put, key, Now.AddMilliseconds(2300));
        Strong(StepKind.Put, "{t}lasting");
        for (int partition = 0; partition < _world.Ring.Partitions; partition++)
            _world.Post(new Address(Nodes[1], ActorRole.Expiry, (ulong)partition), new ExpiriesWanted());

        Pass(2);
        Execute("del gone");
        Execute("persist kept");
        Reported().ShouldBeEmpty();
        _world.Advance(TimeSpan.FromMilliseconds(400));
        Reported().ShouldBe(["k", "s", "alone", "{t}a"], ignoreOrder: true);
        Pass(8);
        Sizes(Stored).ShouldAllBe(bytes => bytes < 200);

        void Execute(string line) => new TestTransaction(_world, Nodes[0], "db0", _world.Random.NextUInt64()).Execute(line);

        string[] Reported() =>
            [.. _world.Trace.Select(one => one.Message).OfType<KeyExpired>().Select(one => System.Text.Encoding.UTF8.GetString(one.Key.Name.Span)).Distinct()];
    }

    private KvResult<StrongResult> Strong(StepKind kind, string key, DateTimeOffset? expiry = null)
    {
        var step = new StrongStep(kind, EntryKey.FromText("s", key).Name) { Value = new byte[kind == StepKind.Put ? 2000 : 0], ExpiresAt = expiry };
        return _world.Wait<RegisterResponse>(_world.Ask(Nodes[0], to => new GatewayStrongRequest(new("strong:s", [step]), to))).Result;
    }

    private void Fill(params NodeId[] nodes) => Array.ForEach(nodes, node => _world.Stores[node].IsFull = true);

    private void Pass(int seconds) => _world.Advance(TimeSpan.FromSeconds(seconds));

    private bool IsFound(NodeId node) => _world.Get(node, OrderWorld.Key).Value.Found;

    private int[] Sizes(StoreKey key) => [.. Nodes.Select(node => _world.Stores[node].Object(key).Length)];

    // The head of a value in pages does not decode alone.
    private long LiveBytesAt(NodeId node, StoreKey key) =>
        SiblingSetCodec.TryDecode(_world.Stores[node].Object(key), out SiblingSet set) ? set.StoredEntries.Summary.LiveBytes : long.MaxValue;

    private SiblingSet Held(NodeId node)
    {
        SiblingSetCodec.TryDecode(_world.Stores[node].Object(Stored), out SiblingSet set).ShouldBeTrue();
        return set;
    }
}
