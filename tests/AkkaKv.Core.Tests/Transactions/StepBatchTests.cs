using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transactions;

/// <summary>Five nodes, so the keys of a transaction have several primaries.</summary>
public sealed class StepBatchTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 20).Select(at => $"key{at}")];

    private readonly TestWorld _world = OrderWorld.Of(nodes: 5);
    private readonly TestPrograms _programs;

    public StepBatchTests() => _programs = new TestPrograms(_world);

    private NodeId Primary => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Stranger => _world.Nodes.Except(_world.OwnersOf(OrderWorld.Key)).First();

    private int SingleSteps => _world.Trace.Count(sent => sent.Message is GatewayOperationRequest && sent.From.Role == ActorRole.Transactions);

    [Theory]
    [InlineData(null, 1)]
    [InlineData(3, 1)]
    [InlineData(null, 20_000)]
    public void The_first_transaction_of_a_cluster_sends_all_its_steps_in_batches(int? w, int valueBytes)
    {
        (_programs.Options, string value) = (new(W: w), new string('v', valueBytes));

        _programs.Run(Stranger, string.Join(';', Keys.Select(key => $"set {key} {value}"))).ShouldBe(string.Join(',', Keys.Select(_ => "OK")));

        SingleSteps.ShouldBe(0);
        Keys.Select(key => _world.Get(Primary, EntryKey.FromText("db0", key)).Value.Siblings[0].Value.Length).ShouldAllBe(bytes => bytes == valueBytes);
    }

    [Fact]
    public void A_large_step_shares_no_message()
    {
        string script = string.Join(';', Keys.Select(key => $"!set {key} {new string('v', key == Keys[7] || key == Keys[8] ? 20_000 : 1)}"));
        _programs.Run(Stranger, script);
        _world.SplitsSteps = false;
        _world.Trace.Clear();

        _programs.Run(Stranger, script);

        StepsRequest[] batches = [.. _world.Trace.Where(sent => sent.From.Node != sent.To.Node).Select(sent => sent.Message).OfType<StepsRequest>()];
        batches.Where(batch => batch.Steps.Any(step => step.Operation.Bytes > 20_000)).Select(batch => batch.Steps.Length).Distinct().ShouldBe([1]);
        batches.ShouldContain(batch => batch.Steps.Length > 1);
    }

    [Fact]
    public void A_step_for_a_primary_that_has_restarted_finds_the_next_one()
    {
        new TestTransaction(_world, Stranger, "db0", number: 1).Commit("incr k").ShouldBe("1");
        _world.Restart(Primary);
        _world.Adopt(_world.Topology with { Epoch = 2 }, Primary);
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Trace.Clear();

        new TestTransaction(_world, Stranger, "db0", number: 2).Commit("incr k").ShouldBe("2");

        _world.Trace.Select(sent => sent.Message).OfType<StepsResponse>().ShouldContain(response => response.Results[0].Result == null);
        SingleSteps.ShouldBe(0);
    }

    [Fact]
    public void A_step_waits_at_its_primary_for_the_pipeline_that_has_reserved_its_key()
    {
        string other = Keys.First(key => _world.CandidatesOf(EntryKey.FromText("db0", key))[0] != Primary);
        _world.RunAll(Stranger, "set k 0", $"set {other} 0");
        _programs.Delays = (_, _, message) => message is BatchDecided;
        ulong pipeline = _world.StartAll(Stranger, "set k 10", $"set {other} 10");
        _world.Trace.Clear();

        TestTransaction transaction = new TestTransaction(_world, Stranger, "db0", number: 1).Start(TransactionAction.Execute, "incr k");
        transaction.HasResponse.ShouldBeFalse();
        _programs.Release();

        (transaction.Finish(), _world.FinishAll(pipeline)[0]).ShouldBe(("11", "OK"));
        _world.Trace.Count(sent => sent.Message is StepsRequest).ShouldBe(1);
    }

    [Fact]
    public void A_step_without_a_primary_is_refused_without_an_effect()
    {
        _world.Split(Stranger);

        new TestTransaction(_world, Stranger, "db0", number: 1).Execute("set k 1").ShouldBe(nameof(KvErrorCode.NotEnoughReplicas));

        _world.Heal().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_was_removed_or_has_an_old_directory_refuses_transactions(bool isRemoved)
    {
        new TestTransaction(_world, Primary, "db0", number: 1).Execute("incr k").ShouldBe("1");
        _world.Post(new Address(Primary, ActorRole.Gateway, 0), isRemoved ? new RemovalChanged(true) : new DirectoryOutdated());

        KvError? error = new TestTransaction(_world, Primary, "db0", number: 2).Start(TransactionAction.Execute, "incr k").Error;

        (error?.Detail).ShouldBe((isRemoved ? NodeErrors.HasLeft() : NodeErrors.OutdatedDirectory()).Detail);
        _world.Run(Stranger, "get k").ShouldBe("1");
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(2, true)]
    public void A_node_confirms_the_next_ring_only_after_its_steps_with_a_wide_quorum(int w, bool confirmsAtOnce)
    {
        new TestTransaction(_world, Stranger, "db0", number: 1).Execute("incr k").ShouldBe("1");
        _programs.Delays = (_, _, message) => message is StepsRequest;
        TestTransaction waiting = new TestTransaction(_world, Stranger, "db0", number: 2) { Options = new(W: w) }.Start(TransactionAction.Execute, "incr k");

        _world.Adopt(_world.Topology with { Epoch = 3 });
        HasConfirmed().ShouldBe(confirmsAtOnce);
        _programs.Release();

        (waiting.Finish(), HasConfirmed()).ShouldBe(("2", true));

        bool HasConfirmed() => _world.Trace.Exists(sent => sent.From.Node == Stranger && sent.Message is RingAdoptedByAll { Epoch: 3 });
    }

    [Fact]
    public void A_polite_stop_waits_for_a_step_that_has_no_route_yet()
    {
        _programs.Delays = (_, _, message) => message is RouteResponse;
        TestTransaction waiting = new TestTransaction(_world, Stranger, "db0", number: 1).Start(TransactionAction.Run, "get k");
        UnderWay().ShouldBe(1);

        _programs.Release();
        waiting.Finish();

        UnderWay().ShouldBe(0);

        int UnderWay() => _world.Wait<GatewayDrainResponse>(_world.Ask(Stranger, to => new GatewayDrainRequest(to))).UnderWay;
    }

    [Fact]
    public void A_step_whose_search_is_never_answered_ends_and_is_not_sent_later()
    {
        _programs.Delays = (_, _, message) => message is RouteResponse;

        new TestTransaction(_world, Stranger, "db0", number: 1).Execute("set k 1").ShouldBe($"{OrderErrors.NotBegun().Code}");
        _programs.Release();

        _world.Trace.Where(sent => sent.Message is StepsRequest).ShouldBeEmpty();
    }
}
