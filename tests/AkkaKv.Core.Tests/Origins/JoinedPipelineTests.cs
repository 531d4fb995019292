using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>The pipelines and MSETs of several clients in one transaction, at their origin or at the leader of the first group.</summary>
public sealed class JoinedPipelineTests
{
    private static readonly RequestOptions Usual = RequestOptions.Default with { WithoutContext = true };

    private OriginWorld _cluster = null!;
    private TestPrograms _network = null!;
    private string[] _keys = [];
    private ulong _lastNumber;

    public JoinedPipelineTests() => Found();

    private TestWorld World => _cluster.World;

    private NodeId Meeting => new Core.Groups.GroupMap(World.Ring).All[0].Address.Voters[0];

    private NodeId[] Others => [.. World.Nodes.Except([Meeting])];

    private string[] Increments => [$"incr {_keys[0]}", $"incr {_keys[1]}", $"incr {_keys[2]}"];

    private int Transactions => _cluster.Sent.OfType<CommitTask>().DistinctBy(task => task.Transaction).Count();

    [Fact]
    public void The_pipelines_and_MSETs_that_arrive_during_one_transaction_are_the_next()
    {
        _network.Delays = (_, _, message) => message is StoreWriteRequest;
        ulong[] calls = [.. Enumerable.Range(0, 10).Select(_ => Start(Others[0], Increments))];
        ulong mset = StartBlind(Others[0], $"set {_keys[3]} x", $"set {_keys[4]} x");

        Resume();

        calls.Select(call => string.Join(',', World.FinishAll(call))).ShouldBe(Enumerable.Range(1, 10).Select(at => $"{at},{at},{at}"));
        World.Wait<TransactionResponse>(mset).Changes.Count.ShouldBe(2);
        Transactions.ShouldBe(2);
    }

    [Fact]
    public void Origins_whose_pipelines_keep_meeting_send_them_to_one_node()
    {
        for (int round = 0; round < 6; round++)
        {
            World.Trace.Clear();
            _network.Delays = (_, _, message) => message is StoreWriteRequest;
            ulong[] calls = [.. Others.Skip(round % 2).Concat(Others.Take(round % 2)).Select(node => Start(node, Increments))];
            Resume();
            calls.Select(World.FinishAll).ShouldAllBe(replies => replies.Distinct().Count() == 1);
        }

        // The first of a round meets no rival, and two origins take turns at being the first.
        _cluster.Sent.Count(task => task is ProgramTask).ShouldBeGreaterThanOrEqualTo(2);
        World.RunAll(Meeting, $"get {_keys[0]}").ShouldBe(["24"]);
    }

    [Fact]
    public void Pipelines_without_rivals_stay_at_their_origin()
    {
        for (int round = 0; round < 5; round++)
            World.FinishAll(Start(Others[0], Increments));

        _cluster.Sent.ShouldNotContain(task => task is ProgramTask);
    }

    [Fact]
    public void A_forwarded_pipeline_has_its_replies_and_one_effect_whenever_that_node_dies()
    {
        for (int last = 0, sent = 1; last < sent; last++)
        {
            Found(rivalledMin: 0);
            World.FinishAll(Start(Others[0], Increments));
            (sent, NodeId dying) = (0, Meeting);
            _network.Delays = (from, to, _) => from.Node == dying != (to.Node == dying) && sent++ >= last;
            ulong call = Start(Others[0], Increments);
            _network.Delays = (from, to, _) => from.Node == dying != (to.Node == dying);
            Array.ForEach(Others, node => World.Disconnect(node, dying));

            _cluster.Sent.ShouldContain(task => task is ProgramTask);
            World.FinishAll(call).ShouldBe(["2", "2", "2"], $"after {last} messages");
            World.Advance(TimeSpan.FromSeconds(2));
            World.RunToEnd(Others[0], $"get {_keys[0]}", $"get {_keys[2]}").ShouldBe(["2", "2"], $"after {last} messages");
        }
    }

    [Fact]
    public void A_forwarded_pipeline_that_only_reads_appends_nothing()
    {
        Found(rivalledMin: 0);
        World.FinishAll(Start(Others[0], Increments));
        World.Advance(TimeSpan.FromSeconds(1));
        World.Trace.Clear();

        World.FinishAll(Start(Others[0], [.. _keys.Take(3).Select(key => $"get {key}")])).ShouldBe(["1", "1", "1"]);

        _cluster.Sent.ShouldContain(task => task is ProgramTask);
        World.Trace.ShouldNotContain(sent => OrderWorld.IsAppend(sent.Message));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_blind_write_that_fails_undoes_its_own_transaction_and_no_other(int rivalledMin)
    {
        Found(rivalledMin);
        World.FinishAll(Start(Others[0], Increments));
        _network.Delays = (_, _, message) => message is StoreWriteRequest;
        ulong[] calls = [Start(Others[0], Increments), Start(Others[0], Increments)];
        ulong failing = StartBlind(Others[0], $"set {_keys[3]} x", $"lpush {_keys[1]} x");

        Resume();

        World.Wait<TransactionResponse>(failing).Error.ShouldBe(TransactionErrors.MustRunAlone);
        calls.Select(call => World.FinishAll(call)[0]).ShouldBe(["2", "3"]);
        World.RunAll(Others[0], $"get {_keys[3]}").ShouldBe([""]);
    }

    [Fact]
    public void A_pipeline_that_waits_for_a_held_key_stops_the_others_only_briefly()
    {
        _cluster.Begin(Meeting).Run($"incr {_keys[0]}").ShouldBe("1");
        Start(Others[0], Increments);
        ulong other = Start(Others[0], $"incr {_keys[3]}", $"incr {_keys[4]}", $"incr {_keys[5]}");

        World.Advance(TimeSpan.FromMilliseconds(300));

        World.Reply<GatewayRunResponse>(other).ShouldNotBeNull().Results.Length.ShouldBe(3);
    }

    [Fact]
    public void Reads_do_not_wait_for_the_sync_of_a_slow_writer_in_their_transaction()
    {
        _network.Delays = (_, _, message) => message is StoreWriteRequest;
        Start(Others[0], Increments);
        Start(Others[0], Increments);
        ulong reads = Start(Others[0], [.. _keys.Skip(3).Select(key => $"get {key}")]);
        _network.Release();

        World.Advance(TimeSpan.FromMilliseconds(340));

        World.Reply<GatewayRunResponse>(reads).ShouldNotBeNull().Results.ShouldBe([default]);
    }

    [Fact]
    public void Pipelines_and_scripts_that_need_more_than_a_majority_stay_at_their_origin()
    {
        Found(rivalledMin: 0, new BucketDefaults { W = 3 });

        World.FinishAll(Start(Others[0], Increments));
        World.FinishAll(Start(Others[0], Increments)).ShouldBe(["2", "2", "2"]);
        _network.Run(_cluster.OtherThanLeadersOf(_keys[0]), string.Join(';', Increments)).ShouldBe("3,3,3");

        _cluster.Sent.ShouldNotContain(task => task is ProgramTask);
    }

    private void Found(int rivalledMin = 2, BucketDefaults? bucket = null)
    {
        _cluster = new OriginWorld(nodes: 5, bucket, rivalledMin: rivalledMin);
        (_keys, _network) = (_cluster.KeysOfGroups(6), new TestPrograms(World));
    }

    private ulong Start(NodeId node, params string[] lines)
    {
        RunCommand[] commands = [.. lines.Select(OrderWorld.CommandOf).Select(one => new RunCommand(StoreKey.Of("db0", one.Parts[1]), one))];
        return World.Ask(node, caller => new GatewayRunRequest("db0", commands, Usual, caller));
    }

    private ulong StartBlind(NodeId node, params string[] lines)
    {
        var attempt = new TransactionAttempt(++_lastNumber, BeganTicks: 0, Usual) { MayShare = true };
        TransactionStep[] steps = [.. lines.Select(line => new TransactionStep(EntryKey.FromText("db0", line.Split(' ')[1]), OrderWorld.CommandOf(line)))];
        return World.Ask(new Address(node, ActorRole.Origin, 0), to => new TransactionRequest(attempt, TransactionAction.Commit, steps, IsFirst: true, to));
    }

    private void Resume()
    {
        _network.Delays = (_, _, _) => false;
        _network.Release();
    }
}
