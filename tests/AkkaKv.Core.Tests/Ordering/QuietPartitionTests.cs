using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Transactions;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class QuietPartitionTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly List<(Address To, Message Message)> _delayed = [];
    private TestWorld _world = OrderWorld.Of(nodes: 5);
    private int _lastKey;

    private NodeId[] Owners => _world.CandidatesOf(OrderWorld.Key);

    private NodeId Other => _world.Nodes.Except(Owners).First();

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 4)]
    [InlineData(5, 1)]
    [InlineData(5, 3)]
    public void After_a_quiet_minute_a_new_key_takes_one_round_trip_at_the_primary_and_two_elsewhere(int nodes, int loops)
    {
        _world = OrderWorld.Of(nodes, loops: loops);
        foreach (NodeId node in _world.Nodes)
        {
            _world.RunAll(node, "incr k");
            _world.Advance(TimeSpan.FromMilliseconds(1));
        }

        foreach ((string command, string reply) in new[] { ("set {0} a", "OK"), ("incr {0}", "1"), ("set {0} a nx", "OK") })
        {
            double[] trips = Array.ConvertAll(_world.Nodes, node =>
            {
                _world.Advance(Minute);
                return RoundTripsOf(node, command.Replace("{0}", NewKey(), StringComparison.Ordinal), reply);
            });

            output.WriteLine($"{command}: {string.Join(' ', trips)}");
            trips.ShouldBe(_world.Nodes.Select(node => node == Owners[0] ? 1.0 : 2.0));
        }
    }

    [Fact]
    public void After_an_early_election_only_the_first_write_of_another_node_searches()
    {
        _world = new TestWorld(nodes: 5, replica: new ReplicaOptions { ElectsEarly = true }, votes: true);
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(Minute);

        new[] { Owners[0], Other, Other }.Select(node => RoundTripsOf(node, $"incr {NewKey()}", "1")).ToArray().ShouldBe([1, 3, 2]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_limiter_at_its_primary_takes_the_messages_and_writes_of_one_INCR(bool isNew)
    {
        _world.Run(Owners[0], "incr k");

        (int, int) ofCommand = CostOf(key => _world.RunAll(Owners[0], $"incr {key}"));
        (int, int) ofScript = CostOf(key =>
            new TestTransaction(_world, Owners[0], "db0", number: 1, isRepeated: false).Commit($"incr {key}", $"pexpire {key} 60000"));

        output.WriteLine($"INCR {ofCommand}, limiter {ofScript}");
        (ofCommand, ofScript).ShouldBe(((4, 3), (4, 3)));

        (int Messages, int Writes) CostOf(Action<string> run)
        {
            _world.Trace.Clear();
            run(isNew ? NewKey() : "k");
            return (_world.Trace.Count(sent => sent.From.Node != sent.To.Node), _world.Trace.Count(sent => sent.Message is StoreWriteRequest));
        }
    }

    [Fact]
    public void A_transaction_on_one_key_finds_the_value_that_its_primary_has_missed()
    {
        MissAtNextPrimary(() => _world.Run(Owners[0], "set k 41"));

        new TestTransaction(_world, Owners[1], "db0", number: 1, isRepeated: false).Execute("incr k", "incr k").ShouldBe("42,43");
    }

    [Fact]
    public void An_idle_cluster_sends_only_gossip()
    {
        Array.ForEach(_world.Nodes, node => _world.RunAll(node, $"incr {NewKey()}"));
        _world.Trace.Clear();

        _world.Advance(Minute);

        _world.Trace.Where(sent => sent.From.Node != sent.To.Node).ShouldAllBe(sent => sent.Message is GossipDigest || sent.Message is GossipDelta);
    }

    [Theory]
    [InlineData("set k 41", "incr k", "42")]
    [InlineData("set k a", "set k b nx", "")]
    [InlineData("rpush k a", "rpush k b", "2")]
    public void A_primary_that_has_missed_a_key_does_not_take_it_for_new(string missed, string command, string reply)
    {
        MissAtNextPrimary(() => _world.Run(Owners[0], missed));

        _world.Run(Owners[1], command).ShouldBe(reply);
    }

    [Fact]
    public void A_primary_that_has_missed_a_deleted_key_reads_first()
    {
        MissAtNextPrimary(() => _world.RunAll(Owners[0], "incr k", "del k"));

        ReadsFirst(Owners[1], "incr k").ShouldBeTrue();
    }

    [Fact]
    public void A_primary_stops_reading_new_keys_once_it_has_the_missing_one()
    {
        MissAtNextPrimary(() => _world.Run(Owners[0], "set k 41"));
        ReadsFirst(Owners[1], $"incr {NewKey()}").ShouldBeTrue();
        _world.Run(Owners[1], "incr k").ShouldBe("42");
        _world.Advance(TimeSpan.FromSeconds(1));

        Enumerable.Range(0, 2).Select(_ => ReadsFirst(Owners[1], $"incr {NewKey()}")).ToArray().ShouldBe([true, false]);
    }

    [Fact]
    public void An_owner_that_is_refilling_proves_no_key_new()
    {
        var partition = (ulong)_world.Ring.PartitionOf(StoreKey.Of("db0", "k"u8));
        foreach (NodeId owner in Owners[1..])
            _world.Post(new Address(owner, ActorRole.Replica, partition), new CompletenessChanged(Completeness.Refilling));

        ReadsFirst(Owners[0], "incr k").ShouldBeTrue();
    }

    [Theory]
    [InlineData("append k b", "2", "ab")]
    [InlineData("set k b nx", "", "a")]
    public void A_command_on_a_new_key_follows_a_plain_put_that_its_primary_has_missed(string command, string reply, string value)
    {
        ReadsFirst(Owners[0], $"incr {NewKey()}").ShouldBeFalse();
        _world.Loses = (_, to, message) => to.Node == Owners[0] && message is ReplicaMergeRequest;
        _world.Put(Owners[1], OrderWorld.Key, "a").IsSuccess.ShouldBeTrue();

        _world.Run(Owners[0], command).ShouldBe(reply);

        _world.Heal().ShouldBe([value]);
    }

    [Fact]
    public void A_quiet_primary_that_is_slow_for_a_second_keeps_its_term_and_its_write()
    {
        _world.Run(Other, "set k 0");
        _world.Advance(Minute);
        Delay((_, to) => to.Node == Owners[0] && to.Role != ActorRole.Membership);
        ulong[] calls = [.. new[] { Other, Owners[1] }.Select(node => _world.Start(node, OrderWorld.CommandOf("incr k")))];

        _world.Advance(TimeSpan.FromSeconds(1));
        Resume();

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "2"]);
        _world.Counted[Counter.TermsWon].ShouldBe(1);
    }

    [Fact]
    public void A_quiet_primary_that_hangs_is_replaced_within_the_time_of_one_request()
    {
        _world.Run(Other, "set k 0");
        _world.Advance(Minute);
        Delay((_, to) => to.Node == Owners[0] && to.Role != ActorRole.Membership);

        _world.Run(Owners[1], "incr k").ShouldBe("1");
    }

    [Fact]
    public void After_one_lost_write_the_other_quiet_routes_to_that_node_are_searched_first()
    {
        _world = OrderWorld.Of(nodes: 3);
        string elsewhere = Enumerable.Range(0, 100).Select(at => $"e{at}").First(name => PartitionOf(name) != PartitionOf("k"));
        _world.RunAll(Owners[1], "set k 0", $"set {elsewhere} 0");
        _world.Advance(Minute);
        Delay((_, to) => to.Node == Owners[0] && to.Role != ActorRole.Membership);

        _world.Run(Owners[1], "incr k").ShouldBe("Indeterminate");

        _world.RunAll(Owners[1], $"incr {elsewhere}").ShouldBe(["1"]);
    }

    [Fact]
    public void A_deadline_on_a_quiet_route_allows_for_the_drift_of_the_clocks()
    {
        _world.Run(Other, "set k 0");
        _world.Advance(Minute);

        _world.Run(Other, "incr k").ShouldBe("1");

        TimeSpan left = _world.Trace.Select(sent => sent.Message).OfType<OrderRequest>().Last().Deadline - _world.Now;
        left.ShouldBe(TimeSpan.FromMilliseconds(2000 - 60));
    }

    [Fact]
    public void A_clock_that_was_not_set_for_a_while_shows_a_pause_of_the_process()
    {
        ClusterClock clock = SetAt(SetAt(ClusterClock.Own, 10), 11), resumed = SetAt(clock, 14);

        clock.WasAwake(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(12)).ShouldBeTrue();
        clock.WasAwake(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(14)).ShouldBeFalse();
        resumed.WasAwake(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(14)).ShouldBeFalse();
        resumed.WasAwake(TimeSpan.FromSeconds(14), TimeSpan.FromSeconds(15)).ShouldBeTrue();

        ClusterClock SetAt(ClusterClock previous, int second) => ClusterClock.Own.After(previous, _world.WallNow, TimeSpan.FromSeconds(second));
    }

    private int PartitionOf(string name) => _world.Ring.PartitionOf(StoreKey.Of("db0", EntryKey.FromText("db0", name).Name.Span));

    private string NewKey()
    {
        while (PartitionOf($"n{++_lastKey}") != PartitionOf("k"))
            continue;
        return $"n{_lastKey}";
    }

    // The second owner misses the writes, and the first one is cut off before its hints arrive.
    private void MissAtNextPrimary(Action write)
    {
        _world.Loses = (_, to, message) => to.Node == Owners[1] && message is AcceptsRequest or OrderVoteRequest { Kind: VoteKind.Accept };
        write();
        _world.Split(Owners[0]);
    }

    private bool ReadsFirst(NodeId node, string command)
    {
        _world.Trace.Clear();
        _world.RunAll(node, command).ShouldBe(["1"]);
        return _world.Trace.Exists(sent => sent.Message is OrderVoteRequest { Kind: VoteKind.Read, Key.IsStrong: false });
    }

    // All messages between nodes take one step, and everything within a node takes none.
    private double RoundTripsOf(NodeId node, string command, string reply)
    {
        Delay((from, to) => from.Node != to.Node);
        (ulong call, int steps) = (_world.StartAll(node, command), 0);
        for (; _world.Reply<GatewayRunResponse>(call) is null; steps++)
        {
            _delayed.ShouldNotBeEmpty();
            Deliver();
        }

        Resume();
        _world.FinishAll(call).ShouldBe([reply]);
        return steps / 2.0;
    }

    private void Delay(Func<Address, Address, bool> isDelayed) => _world.Loses = (from, to, message) =>
    {
        if (isDelayed(from, to))
            _delayed.Add((to, message));
        return isDelayed(from, to);
    };

    private void Deliver()
    {
        _delayed.ForEach(one => _world.Post(one.To, one.Message));
        _delayed.Clear();
        _world.Run();
    }

    private void Resume()
    {
        _world.Loses = (_, _, _) => false;
        Deliver();
    }
}
