using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

public sealed class ScriptTests
{
    private const string Both = "incr k;incr b";
    private const string TenSets = "!set k 1;!set a# 1;!set b# 1;!set c# 1;!set d# 1;!set e# 1;!set f# 1;!set g# 1;!set h# 1;!set i# 1";

    private TestWorld _world = null!;
    private TestPrograms _programs = null!;

    public ScriptTests() => Found(nodes: 3);

    private NodeId Leader => _world.CandidatesOf(EntryKey.FromText(_programs.Bucket, "k"))[0];

    private NodeId Other => _world.CandidatesOf(EntryKey.FromText(_programs.Bucket, "k"))[2];

    [Theory]
    [InlineData(TenSets)]
    [InlineData(Both)]
    [InlineData("incr k;get b;incr c")]
    [InlineData("incr k;!pexpire k 60000")]
    [InlineData("incr k;!hset new# data x;!lpush waiting 1;!xadd events maxlen 9 * job 1")]
    public void A_transaction_through_another_node_than_the_leader_takes_two_round_trips(string script)
    {
        _programs.Run(Other, script);
        _programs.Run(Other, script);
        _programs.Delays = (from, to, _) => from.Node != to.Node;

        (List<string> result, int hops) = (_programs.Start(Other, script.Replace('#', '2')), 0);
        for (; result.Count == 0 && hops < 40; hops++)
            _programs.Release();

        hops.ShouldBe(4);
    }

    [Fact]
    public void Scripts_wait_for_a_contended_key_without_taking_it()
    {
        var holder = new TestTransaction(_world, Leader, _programs.Bucket, number: 1);
        holder.Run("incr hot").ShouldBe("1");
        _world.StartAll(Leader, "incr hot");
        List<string>[] results = [.. Enumerable.Range(0, 5).Select(_ => _programs.Start(Leader, "incr hot;get cold"))];
        int released = 0;
        _programs.Delays = (_, _, message) => message is TransactionResponse { Workspace: not null } && ++released > 0;

        holder.Start(TransactionAction.Commit).Finish();

        released.ShouldBe(5);
        _programs.Delays = (_, _, _) => false;
        _programs.Release();
        results.Select(_programs.Finish).ShouldBe(["3,", "4,", "5,", "6,", "7,"], ignoreOrder: true);
    }

    [Theory]
    [InlineData(typeof(LeaderRequests))]
    [InlineData(typeof(LeaderResponses))]
    public void A_transaction_has_one_effect_whichever_message_is_late(Type kind)
    {
        for (int late = 0, sent = 1; late < sent; late++)
        {
            Found(nodes: 5);
            sent = 0;
            _programs.Delays = (from, to, message) => from.Node != to.Node && message.GetType() == kind && sent++ == late;

            _programs.Run(Other, "incr route0;incr route1;incr route2;incr route3").ShouldBe("2,2,2,2", $"message {late}");
            Resume();

            sent.ShouldBeGreaterThan(2);
            _programs.Run(Other, "get route0;get route1;get route2;get route3").ShouldBe("2,2,2,2", $"message {late}");
        }
    }

    [Fact]
    public void A_commit_waits_for_one_round_of_syncs()
    {
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        List<string> result = _programs.Start(Other, Both);
        result.ShouldBeEmpty();

        _programs.Release();

        result.ShouldBe(["2,2"]);
    }

    [Theory]
    [InlineData(3, Both, "2,2")]
    [InlineData(5, Both, "2,2")]
    [InlineData(3, "incr k;get b", "2,1")]
    [InlineData(3, Both, "2,2", "strong:db16")]
    [InlineData(5, Both, "2,2", "strong:db16")]
    public void A_client_gets_its_reply_and_one_effect_whenever_the_leader_dies(
        int nodes, string script, string expected, string bucket = "db0")
    {
        for (int last = 0, sent = 1; last < sent; last++)
        {
            Found(nodes, bucket);
            (sent, NodeId dying) = (0, Leader);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying) && sent++ >= last;
            List<string> result = _programs.Start(Other, script);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying);
            Array.ForEach([.. _world.Nodes.Where(node => node != dying)], node => _world.Disconnect(node, dying));

            _programs.Finish(result).ShouldBe(expected, $"after {last} messages");
            _programs.Run(Other, "get k;get b").ShouldBe(expected, $"after {last} messages");
        }
    }

    [Theory]
    [InlineData(Both)]
    [InlineData("incr k")]
    public void A_script_whose_first_sending_is_late_runs_once(string script)
    {
        int sent = 0;
        _programs.Delays = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is ProgramTask) && sent++ == 0;
        _programs.Run(Other, script).ShouldStartWith("2");

        Resume();

        _programs.Run(Other, "get k").ShouldBe("2");
    }

    [Fact]
    public void The_scripts_of_all_nodes_run_in_turn_during_one_sync_and_each_has_its_events()
    {
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        List<string>[] results = [.. Enumerable.Range(0, 31).Select(at => _programs.Start(_world.Nodes[at % 3], Both))];

        Resume();

        results.Select(_programs.Finish).ShouldBe(Enumerable.Range(2, 31).Select(count => $"{count},{count}"));
        _programs.Changes.Count.ShouldBe(2 * 31);
    }

    [Fact]
    public void A_blocked_client_comes_before_the_next_script()
    {
        TestTransaction blocked = new TestTransaction(_world, Other, "db0", 1).Block("lpop q");
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        string[] scripts = [Both, "incr k;llen q", "incr k;rpush q x", "incr k;lpop q"];
        List<string>[] results = [.. scripts.Select(one => _programs.Start(Other, one))];

        Resume();

        (blocked.Finish(), blocked.Execute("lpop q")).ShouldBe(("", "x"));
        results.Select(_programs.Finish).ShouldBe(["2,2", "3,0", "4,1", "5,"]);
    }

    [Fact]
    public void The_event_of_a_transaction_has_the_context_of_the_applied_value()
    {
        _programs.Run(Other, "set k new;set b new");

        _programs.Changes[0].Receipt!.Context.ShouldBe(_world.Get(Other, OrderWorld.Key).Value.Context);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(63)]
    public void A_WATCH_sees_the_unsent_writes_of_its_group(int writes)
    {
        string watched = _programs.Run(Leader, "kv.version k");

        string found = _programs.Run(Leader, string.Concat(Enumerable.Repeat("!incr k;", writes)) + "kv.version k");

        found.ShouldNotBe(watched);
        found.ShouldBe(_programs.Run(Leader, "kv.version k"));
    }

    private void Found(int nodes, string bucket = "db0")
    {
        _world = OrderWorld.Of(nodes);
        _programs = new TestPrograms(_world) { Bucket = bucket };
        foreach (NodeId node in _world.Nodes)
            _world.RunToEnd(node, [.. Enumerable.Range(0, 40).Select(at => $"set route{at} 1")]);
        _programs.Run(Leader, Both).ShouldBe("1,1");
        _programs.Changes.Clear();
        _world.Trace.Clear();
    }

    private void Resume()
    {
        _programs.Delays = (_, _, _) => false;
        _programs.Release();
    }
}
