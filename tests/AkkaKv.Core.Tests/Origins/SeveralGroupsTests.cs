using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

public sealed class SeveralGroupsTests
{
    private readonly OriginWorld _cluster = new(nodes: 5);
    private readonly string _a;
    private readonly string _b;

    // It leads neither key, so the trace has all its tasks.
    private readonly NodeId _origin;

    public SeveralGroupsTests()
    {
        string[] keys = [.. _cluster.KeysOfGroups(10).DistinctBy(_cluster.LeaderOf)];
        (_a, _b, _origin) = (keys[0], keys[1], _cluster.OtherThanLeadersOf(keys[0], keys[1]));
    }

    private TestWorld World => _cluster.World;

    private string[] SentNames => [.. _cluster.Sent.Select(task => task.GetType().Name[..^"Task".Length])];

    [Fact]
    public void A_commit_pays_for_each_group_and_responds_after_two_round_trips()
    {
        World.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is DecideTask);

        SetBoth().Finish().ShouldBe("");

        SentNames.ShouldBe(["Hold", "Hold", "Commit", "Commit"]);
        World.Loses = (_, _, _) => false;
        World.Advance(TimeSpan.FromMilliseconds(500));
        SentNames[4..].ShouldBe(["Decide", "Decide", "Forget", "Forget"]);
        Both().ShouldBe("1,1");
    }

    [Fact]
    public void A_plain_read_sees_an_acknowledged_transaction_that_is_only_prepared()
    {
        World.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is DecideTask);
        SetBoth().Error.ShouldBeNull();
        ulong read = World.Ask(_origin, to => new GatewayGetRequest(EntryKey.FromText("db0", _b), RequestOptions.Default, to));
        World.Advance(TimeSpan.FromMilliseconds(100));
        World.Loses = (_, _, _) => false;

        World.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public void One_written_group_needs_no_prepare()
    {
        _cluster.Begin(_origin).Commit($"get {_a}", $"incr {_b}").ShouldBe(",1");

        SentNames.ShouldBe(["Hold", "Hold", "Commit", "Commit"]);
        _cluster.Sent.OfType<CommitTask>().ShouldAllBe(commit => commit.Participants.Length == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_follows_a_transaction_whose_other_group_has_confirmed_it(bool writesFirst)
    {
        TestTransaction guarded = _cluster.Begin(_origin);
        guarded.Run(writesFirst ? $"set {_b} guarded" : $"get {_a}");
        World.Loses = (_, to, message) => to.Node == _cluster.LeaderOf(_b) && OriginWorld.TasksOf(message).Any(task => task is CommitTask);
        guarded.Start(TransactionAction.Commit, writesFirst ? $"get {_a}" : $"set {_b} guarded");
        World.Advance(TimeSpan.FromMilliseconds(50));
        World.RunAll(_origin, $"set {_a} later").ShouldBe(["OK"]);
        World.Loses = (_, _, _) => false;

        World.RunAll(_cluster.LeaderOf(_b), $"get {_b}").ShouldBe(["guarded"]);

        guarded.Finish().ShouldBe("");
    }

    [Fact]
    public void No_group_forgets_a_commit_before_all_have_applied_it()
    {
        World.Loses = (_, to, message) => to.Node == _cluster.LeaderOf(_b) && OriginWorld.TasksOf(message).Any(task => task is DecideTask);

        SetBoth().Finish().ShouldBe("");
        World.Advance(TimeSpan.FromSeconds(10));

        World.Trace.Where(sent => sent.From.Node == _origin).SelectMany(sent => OriginWorld.TasksOf(sent.Message)).OfType<ForgetTask>()
            .ShouldBeEmpty();
        Both().ShouldBe("1,1");
    }

    [Theory]
    [InlineData(false, ",")]
    [InlineData(true, "1,1")]
    public void The_leaders_settle_a_transaction_whose_coordinator_dies(bool afterBothPrepares, string values)
    {
        World.Loses = (_, to, message) => OriginWorld.TasksOf(message)
            .Any(task => task is DecideTask || (task is CommitTask && !afterBothPrepares && to.Node == _cluster.LeaderOf(_b)));
        SetBoth();
        World.Advance(TimeSpan.FromMilliseconds(50));

        _cluster.Kill(_origin);
        World.Advance(2 * RenewTask.Lease);

        Both().ShouldBe(values);
    }

    [Fact]
    public void A_refused_prepare_aborts_the_others()
    {
        TestTransaction transaction = _cluster.Begin(_origin);
        transaction.Run($"set {_a} 1", $"set {_b} 1");
        World.Restart(_cluster.LeaderOf(_b));
        World.Advance(TimeSpan.FromSeconds(1));

        transaction.Start(TransactionAction.Commit).Finish().ShouldBe("PreconditionFailed");

        TimeSpan began = World.Now;
        Both().ShouldBe(",");
        (World.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(500));
    }

    [Fact]
    public void An_error_of_a_command_aborts_all_groups()
    {
        World.RunAll(_origin, $"set {_a} text");

        TestTransaction transaction = _cluster.Begin(_origin).Start(TransactionAction.Commit, $"rpush {_a} x", $"set {_b} 1");

        transaction.Error.ShouldNotBeNull().Detail.ShouldContain("WRONGTYPE");
        Both().ShouldBe("text,");
    }

    [Fact]
    public void No_transaction_ends_with_an_error_from_the_state_of_a_deposed_leader()
    {
        NodeId deposed = _cluster.LeaderOf(_a);
        World.RunAll(_origin, $"set {_a} text");
        World.Advance(TimeSpan.FromSeconds(1));
        World.Loses = (from, to, message) => from.Node != to.Node
            && (message is RaftEnvelopes ? from.Node == deposed || to.Node == deposed : message is LeaderRequests && to.Node == deposed);
        World.RunAll(_origin, $"del {_a}").ShouldBe(["1"]);

        TestTransaction transaction = _cluster.Begin(deposed).Start(TransactionAction.Commit, $"rpush {_a} x", $"set {_b} 1");

        transaction.Error.ShouldNotBeNull().Detail.ShouldNotContain("WRONGTYPE");
    }

    [Fact]
    public void A_transaction_does_not_commit_while_only_some_of_its_leaders_know_that_its_bucket_was_emptied()
    {
        Empty(_cluster.LeaderOf(_a));

        SetBoth().Finish().ShouldBe("PreconditionFailed");

        Array.ForEach(World.Nodes, Empty);
        SetBoth().Finish().ShouldBe("");
        Both().ShouldBe("1,1");
    }

    [Fact]
    public void A_blocked_client_keeps_its_place_when_its_bucket_is_emptied()
    {
        TestTransaction waiter = _cluster.Begin(World.Nodes[0]).Block($"lpop {_a}");
        Array.ForEach(World.Nodes, Empty);
        World.Advance(TimeSpan.FromMilliseconds(50));

        World.RunAll(World.Nodes[1], $"rpush {_a} x").ShouldBe(["1"]);

        (waiter.HasResponse, waiter.Execute($"lpop {_a}")).ShouldBe((true, "x"));
    }

    [Fact]
    public void A_pipeline_across_groups_leaves_a_pushed_element_to_the_blocked_client()
    {
        TestTransaction waiter = _cluster.Begin(World.Nodes[0]).Block($"lpop {_a}");
        RunCommand[] commands = [.. new[] { $"rpush {_a} x", $"set {_b} 1", $"lpop {_a}" }.Select(OrderWorld.CommandOf)
            .Select(command => new RunCommand(StoreKey.Of("db0", command.Parts[1]), command))];

        World.FinishAll(World.Ask(World.Nodes[1], to => new GatewayRunRequest("db0", commands, new() { WithoutContext = true }, to)))
            .ShouldBe(["1"]);

        (waiter.Ready, waiter.Execute($"lpop {_a}")).ShouldBe((0, "x"));
    }

    [Fact]
    public void A_pipeline_across_groups_is_one_transaction()
    {
        RunCommand[] commands = [.. new[] { $"incr {_a}", $"incr {_b}", $"incr {_a}", $"get {_b}" }.Select(OrderWorld.CommandOf)
            .Select(command => new RunCommand(StoreKey.Of("db0", command.Parts[1]), command))];
        RequestOptions options = RequestOptions.Default with { WithoutContext = true };

        World.FinishAll(World.Ask(_origin, caller => new GatewayRunRequest("db0", commands, options, caller)))
            .ShouldBe(["1", "1", "2", "1"]);

        SentNames[..4].ShouldBe(["Hold", "Hold", "Commit", "Commit"]);
    }

    [Fact]
    public void A_pipeline_whose_writes_need_contexts_stops_at_the_second_group()
    {
        World.RunAll(_origin, $"incr {_a}", $"incr {_a}", $"incr {_b}", $"incr {_a}").ShouldBe(["1", "2"]);

        Both().ShouldBe("2,");
    }

    [Fact]
    public void Scripts_with_the_same_keys_in_opposite_orders_do_not_abort()
    {
        var scripts = new TestPrograms(World) { Delays = (_, _, message) => message is LeaderRequests };
        List<string> first = scripts.Start(_cluster.LeaderOf(_a), $"incr {_a};incr {_b}");
        List<string> second = scripts.Start(_cluster.LeaderOf(_b), $"incr {_b};incr {_a}");

        scripts.Delays = (_, _, _) => false;
        scripts.Release();

        new[] { scripts.Finish(first), scripts.Finish(second) }.ShouldBe(["1,1", "2,2"], ignoreOrder: true);
        World.Counted.GetValueOrDefault(Counter.TransactionsAborted).ShouldBe(0);
    }

    private TestTransaction SetBoth() => _cluster.Begin(_origin).Start(TransactionAction.Commit, $"set {_a} 1", $"set {_b} 1");

    private string Both() => _cluster.Begin(_cluster.LeaderOf(_a)).Commit($"get {_a}", $"get {_b}");

    private void Empty(NodeId node)
    {
        var edit = new BucketEdit(["db0"], Empties: true, Settings: null);
        ClusterConfiguration emptied = BucketRules.Change(World.Configuration!, edit, changeId: 1, enteredByAll: 0).Configuration!;
        World.Post(new Address(node, ActorRole.Groups, 0), new ConfigurationResponse(emptied));
        World.Adopt(emptied.Ring, node);
    }
}
