using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

public sealed class OneGroupTests
{
    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId Follower => _cluster.OtherThanLeadersOf("k");

    [Fact]
    public void A_pipeline_is_one_request()
    {
        World.RunAll(Follower, "set a 1", "incr a", "get a", "set b 2").ShouldBe(["OK", "2", "2", "OK"]);

        _cluster.Sent.ShouldHaveSingleItem().ShouldBeOfType<PipelineTask>();
        _cluster.Responses.ShouldBe(1);
    }

    [Fact]
    public void An_MSET_is_one_request_and_one_response()
    {
        _cluster.Begin(Follower).Start(TransactionAction.Commit, [.. Enumerable.Range(0, 10).Select(at => $"set k{at} {at}")])
            .Finish().ShouldBe("");

        _cluster.Sent.ShouldHaveSingleItem().ShouldBeOfType<ExecuteTask>();
        _cluster.Responses.ShouldBe(1);
        World.RunAll(Leader, "get k0", "get k9").ShouldBe(["0", "9"]);
    }

    [Fact]
    public void A_script_is_one_request_and_one_response()
    {
        var scripts = new TestPrograms(World);

        scripts.Run(Follower, "incr a;!rpush q x;incr newkey").ShouldBe("1,1");

        _cluster.Sent.ShouldHaveSingleItem().ShouldBeOfType<ProgramTask>();
        _cluster.Responses.ShouldBe(1);
        scripts.Changes.Count.ShouldBe(3);
    }

    [Fact]
    public void A_transaction_that_needs_its_replies_takes_two_round_trips()
    {
        _cluster.Begin(Follower).Commit("incr a", "incr b").ShouldBe("1,1");

        _cluster.Sent.Select(task => task.GetType()).ShouldBe([typeof(HoldTask), typeof(CommitTask)]);
    }

    [Fact]
    public void An_error_of_a_blind_write_aborts_all()
    {
        World.RunAll(Leader, "set b text");

        _cluster.Begin(Follower).Start(TransactionAction.Commit, "set a 1", "rpush b x").Error.ShouldNotBeNull().Outcome
            .ShouldBe(KvOutcome.NotAttempted);

        World.RunAll(Leader, "get a").ShouldBe([""]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_runs_once_when_its_leader_dies(bool hasCommitted)
    {
        World.Loses = (_, _, message) => hasCommitted ? message is LeaderResponses : message is LeaderRequests;
        ulong incr = World.StartAll(Follower, "incr k");
        World.Advance(TimeSpan.FromMilliseconds(50));
        World.Reply<GatewayRunResponse>(incr).ShouldBeNull();

        _cluster.Kill(Leader);

        World.FinishAll(incr).ShouldBe(["1"]);
        World.RunAll(Follower, "get k").ShouldBe(["1"]);
    }

    [Fact]
    public void A_script_runs_once_when_its_leader_dies_after_the_commit()
    {
        var scripts = new TestPrograms(World)
        {
            Delays = (from, to, message) => message is LeaderResponses && from.Node == Leader && to.Node != Leader,
        };
        List<string> result = scripts.Start(Follower, "incr a;incr b");
        World.Advance(TimeSpan.FromMilliseconds(50));

        scripts.Delays = (from, to, _) => (from.Node == Leader) != (to.Node == Leader);
        Array.ForEach([.. World.Nodes.Except([Leader])], other => World.Disconnect(Leader, other));

        scripts.Finish(result).ShouldBe("1,1");
        World.RunAll(Follower, "get a").ShouldBe(["1"]);
    }

    [Fact]
    public void A_write_whose_response_is_lost_is_repeated_and_runs_once()
    {
        int lost = 0;
        World.Loses = (_, _, message) => message is LeaderResponses && lost++ == 0;

        World.RunAll(Follower, "incr k").ShouldBe(["1"]);

        World.RunAll(Leader, "get k").ShouldBe(["1"]);
    }

    [Fact]
    public void A_hung_leader_is_replaced_within_the_timeout()
    {
        World.Loses = (from, to, _) => (from.Node == Leader) != (to.Node == Leader);

        World.RunAll(Follower, "incr k").ShouldBe(["1"]);
    }

    [Fact]
    public void A_write_without_any_response_is_indeterminate()
    {
        World.Loses = (_, _, message) => message is LeaderResponses;

        World.RunAll(Follower, "incr k", "get k", "incr k", "get k").ShouldBe(["Indeterminate", "NotAttempted", "Indeterminate"]);
    }

    [Fact]
    public void Without_a_majority_a_request_is_declined_at_once()
    {
        _cluster.Kill(Follower);
        TimeSpan began = World.Now;

        World.RunAll(Follower, "incr k").ShouldBe([OrderWorld.Alone]);
        World.Run(Follower, "incr k").ShouldBe("NotAttempted");
        _cluster.Begin(Follower).Execute("incr a", "incr b").ShouldBe("NotEnoughReplicas");

        World.Now.ShouldBe(began);
    }

    [Fact]
    public void A_third_node_passes_requests_around_a_cut_link()
    {
        World.Loses = (from, to, _) => (from.Node, to.Node) == (Leader, Follower) || (from.Node, to.Node) == (Follower, Leader);
        World.Disconnect(Leader, Follower);

        World.RunAll(Follower, "incr k", "get k").ShouldBe(["1", "1"]);
        TestTransaction blocked = _cluster.Begin(Follower).Block("lpop q");
        World.RunAll(Leader, "rpush q x");

        blocked.Ready.ShouldBe(0);
        blocked.Execute("lpop q").ShouldBe("x");
    }

    [Fact]
    public void A_third_node_serves_all_event_loops_of_a_node_at_once()
    {
        var cluster = new OriginWorld(nodes: 3, loops: 2);
        (TestWorld world, NodeId leader, NodeId cut) = (cluster.World, cluster.LeaderOf("k"), cluster.OtherThanLeadersOf("k"));
        world.Loses = (from, to, _) => (from.Node, to.Node) == (leader, cut) || (from.Node, to.Node) == (cut, leader);
        world.Disconnect(leader, cut);
        Array.ForEach([Increment(0), Increment(1)], call => world.FinishAll(call));

        ulong[] calls = world.AtOnce<ulong[]>(() => [Increment(0), Increment(1)]);

        calls.ShouldAllBe(call => world.Reply<GatewayRunResponse>(call) != null, "no reply needs a repetition");

        ulong Increment(ulong loop) => world.Ask(new Address(cut, ActorRole.Gateway, loop), caller => new GatewayRunRequest(
            "db0", [new RunCommand(StoreKey.Of("db0", "k"u8), OrderWorld.CommandOf("incr k"))], RequestOptions.Default, caller));
    }

    [Fact]
    public void A_third_node_passes_responses_around_a_link_that_is_cut_in_one_direction()
    {
        World.Loses = (from, to, message) => (from.Node, to.Node) == (Leader, Follower) && message is LeaderResponses;

        World.RunAll(Follower, "incr k").ShouldBe(["1"]);

        TimeSpan began = World.Now;
        World.RunAll(Follower, "incr k").ShouldBe(["2"]);
        World.Now.ShouldBe(began);
    }

    [Fact]
    public void A_blocked_client_keeps_its_place_for_longer_than_a_lease_and_under_a_new_leader()
    {
        TestTransaction blocked = _cluster.Begin(Follower).Block("lpop a", "lpop b");
        World.Advance(2 * RenewTask.Lease);
        _cluster.Kill(Leader);
        World.Advance(TimeSpan.FromMilliseconds(500));
        blocked.HasResponse.ShouldBeFalse();

        World.RunAll(Follower, "rpush b x").ShouldBe(["1"]);

        blocked.Ready.ShouldBe(1);
        blocked.Execute("lpop b").ShouldBe("x");
    }

    [Fact]
    public void An_idle_transaction_keeps_its_keys_until_it_aborts()
    {
        TestTransaction idle = _cluster.Begin(Follower);
        idle.Run("set k 1");
        World.Advance(2 * RenewTask.Lease);
        idle.Run("get k").ShouldBe("1");

        idle.Abort();
        TimeSpan began = World.Now;

        World.RunAll(Leader, "incr k").ShouldBe(["1"]);
        (World.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void A_command_sees_an_acknowledged_plain_write_that_missed_the_leader()
    {
        World.Loses = (from, to, message) => from.Node != Leader && to.Node == Leader && message is Core.Replica.ReplicaMergeRequest;

        World.Wait<PutResponse>(World.StartPut(Follower, OrderWorld.Key, "41", options: OrderWorld.Unordered)).Result.Error.ShouldBeNull();

        World.RunAll(Follower, "incr k").ShouldBe(["42"]);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_command_sees_a_plain_write_that_is_on_a_minority(int n, int w)
    {
        var cluster = new OriginWorld(nodes: n, n: n);
        (TestWorld world, NodeId[] holders) = (cluster.World, [.. cluster.GroupOf("k").Address.Voters.TakeLast(w)]);
        world.Loses = (from, to, message) =>
            holders.Contains(from.Node) && !holders.Contains(to.Node) && message is Core.Replica.ReplicaMergeRequest;

        ulong put = world.StartPut(holders[0], OrderWorld.Key, "41", options: OrderWorld.Unordered with { W = w });

        world.Wait<PutResponse>(put).Result.Error.ShouldBeNull();
        world.RunAll(holders[0], "incr k").ShouldBe(["42"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_R_of_3_sees_the_write_that_a_cut_off_owner_has_accepted(bool inTransaction)
    {
        World.Split(Follower);
        World.Put(Follower, OrderWorld.Key, "41", options: OrderWorld.Unordered with { W = 1 }).Error.ShouldBeNull();
        World.Loses = (from, to, message) => from.Node != to.Node && message is Core.Replica.ReplicaMergeRequest;
        Array.ForEach([.. World.Nodes.Except([Follower])], other => World.Connect(Follower, other));
        World.Advance(TimeSpan.FromSeconds(1));
        World.RunAll(Leader, "get k").ShouldBe([""]);

        string reply = inTransaction
            ? new TestTransaction(World, Leader, "db0", number: 1) { Options = new(R: 3) }.Execute("incr k")
            : World.Finish(World.Ask(Leader, to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("incr k"), new(R: 3), to)));

        reply.ShouldBe("42");
    }

    [Fact]
    public void A_command_with_a_W_of_1_waits_for_all_owners_in_a_bucket_with_one_copy()
    {
        var cluster = new OriginWorld(nodes: 3, new BucketDefaults(N: 1));

        cluster.World.Finish(cluster.World.Ask(
            cluster.OtherThanLeadersOf("k"), to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("incr k"), new(W: 1), to)))
            .ShouldBe("1");

        cluster.World.Trace.Select(sent => sent.Message).OfType<LeaderRequests>().Last().Requests[^1].W.ShouldBe(3);
    }

    [Fact]
    public void A_strict_read_is_refused_without_its_R()
    {
        _cluster.Kill(Follower);
        RequestOptions all = new(R: 3, Mode: QuorumMode.Strict);

        World.Finish(World.Ask(Leader, to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("get k"), all, to)))
            .ShouldBe("NotAttempted");
    }

    // Three of five copies may include only one voter. Two of five overlap no read, so they promise nothing.
    [Theory]
    [InlineData(2, 0, "")]
    [InlineData(3, 3, "NotAttempted")]
    public void A_strict_read_in_a_bucket_with_a_larger_N_needs_all_voters_if_its_quorums_overlap(int quorum, int copies, string reply)
    {
        var cluster = new OriginWorld(nodes: 5, new BucketDefaults(N: 5, R: quorum, W: quorum));
        NodeId[] voters = cluster.GroupOf("k").Address.Voters;
        RequestOptions strict = new(Mode: QuorumMode.Strict);

        Read(voters[1]).ShouldBe("");
        cluster.World.Trace.Select(sent => sent.Message).OfType<LeaderRequests>().Last().Requests[^1].R.ShouldBe(copies);

        cluster.Kill(voters[1]);
        Read(voters[0]).ShouldBe(reply);

        string Read(NodeId node) => cluster.World.Finish(
            cluster.World.Ask(node, to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("get k"), strict, to)));
    }

    [Fact]
    public void A_plain_write_that_no_leader_confirms_is_indeterminate()
    {
        World.Loses = (_, _, message) => message is LeaderRequests;

        ulong put = World.StartPut(Follower, OrderWorld.Key, "1", options: OrderWorld.Unordered);

        World.Wait<PutResponse>(put).Result.Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    [Fact]
    public void A_plain_write_that_the_leader_fails_to_merge_is_indeterminate()
    {
        World.Loses = (from, to, message) => from.Node != Leader && to.Node == Leader
            && message is Core.Replica.ReplicaMergeRequest or Core.Replica.ReplicaReadResponse;

        ulong put = World.StartPut(Follower, OrderWorld.Key, "1", options: OrderWorld.Unordered);

        World.Wait<PutResponse>(put).Result.Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    [Fact]
    public void A_plain_write_without_a_majority_is_acknowledged()
    {
        _cluster.Kill(Follower);

        World.Put(Follower, OrderWorld.Key, "1", options: OrderWorld.Unordered with { W = 1 }).Error.ShouldBeNull();
    }
}
