using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Transactions;

/// <summary>East has two owners and west has one, so a majority does not need west.</summary>
public sealed class WideQuorumTests
{
    private const string Both = "incr k;incr b";

    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);
    private readonly TestPrograms _programs;

    public WideQuorumTests()
    {
        _world.Adopt(_world.Topology with
        {
            Epoch = 3,
            Datacenters = DatacenterLayout.Of("east=2,west=1"),
            Members = [.. _world.Nodes.Select(node => new RingMember(node) { Datacenter = node == West ? "west" : "east" })],
        });
        _programs = new TestPrograms(_world);
        foreach (NodeId node in _world.Nodes)
            _world.RunAll(node, [.. Enumerable.Range(0, 40).Select(at => $"set route{at} 1")]);
        _programs.Run(West, Both).ShouldBe("1,1");
        Primary = _world.Trace.Last(sent => sent.Message is ProgramRequest).To.Node;
        _world.Trace.Clear();
    }

    private NodeId West => _world.Nodes[2];

    private NodeId Primary { get; }

    private NodeId Other => _world.Nodes.First(node => node != Primary);

    [Theory]
    [InlineData(Quorums.Each, false, "Indeterminate")]
    [InlineData(3, false, "Indeterminate")]
    [InlineData(Quorums.Each, true, "2,2")]
    public void A_commit_is_acknowledged_only_once_W_owners_have_its_outcome(int w, bool westReturns, string reply)
    {
        _programs.Options = new(W: w);
        _programs.Delays = (_, to, message) => IsOutcomeInWest(to, message);
        List<string> result = _programs.Start(Primary, Both);
        result.ShouldBeEmpty();

        if (westReturns)
            _programs.Release();

        _programs.Finish(result).ShouldBe(reply);
        _world.RunAll(Primary, "get k", "get b").ShouldBe(["2", "2"]);
    }

    [Theory]
    [InlineData(Quorums.Each, true, false)]
    [InlineData(3, true, false)]
    [InlineData(Quorums.Each, false, true)]
    [InlineData(2, true, true)]
    public void The_record_of_a_wide_commit_stays_while_an_owner_still_has_an_intent(int w, bool westLags, bool isRemoved)
    {
        _programs.Options = new(W: w);
        _programs.Delays = (_, _, message) => TestTransaction.VerbSentBy(message) == TransactionVerb.Apply;
        _programs.Run(Primary, Both).ShouldBe("2,2");
        StoreKey record = _world.Trace.Select(sent => sent.Message).OfType<StoreWriteRequest>().Last(write => write.Key.IsDecision).Key;
        _programs.Delays = (_, to, message) => westLags && IsWriteInWest(to, message);

        _world.Post(new Address(Primary, ActorRole.Transactions, 0), new IntentDue(record));
        _world.Advance(TimeSpan.FromSeconds(3));

        _world.Trace.Exists(sent => TestTransaction.VerbSentBy(sent.Message) == TransactionVerb.RemoveRecord).ShouldBe(isRemoved);
    }

    [Fact]
    public void A_batch_asks_for_each_datacenter()
    {
        _world.Adopt(_world.Topology with
        {
            Epoch = 4,
            Datacenters = DatacenterLayout.Of("east=2,west=1"),
            Members = [.. _world.Nodes.Select(node => new RingMember(node) { Datacenter = node == West ? "west" : "east" })],
        });

        new TestTransaction(_world, Other, "db0", number: 1) { Options = new(W: Quorums.Each) }.Commit("incr k", "incr b").ShouldBe("2,2");

        _world.Trace.Where(sent => sent.From.Node != sent.To.Node).Select(sent => sent.Message).OfType<StepsRequest>()
            .Any(batch => batch.Steps[0].NeedsEachDatacenter).ShouldBeTrue();
    }

    [Fact]
    public void A_step_that_needs_a_lost_datacenter_names_its_owner()
    {
        NodeId east = _world.Nodes[0];
        _world.Split(West);
        _world.Advance(TimeSpan.FromSeconds(5));

        KvError? error = new TestTransaction(_world, east, "db0", number: 1) { Options = new(W: Quorums.Each) }
            .Start(TransactionAction.Execute, "incr k").Error;

        (error?.Code, error?.Outcome).ShouldBe((KvErrorCode.NotEnoughReplicas, KvOutcome.NotAttempted));
        error!.Detail.ShouldContain(West.Name);
    }

    [Fact]
    public void The_record_of_a_wide_commit_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString("0301E807020105036462306B");

        DecisionRecord record = DecisionRecord.Decode(stored)!;

        (record.Commits(new DecisionId(9, 2)), record.IsWide, record.Staged, $"{record.Keys[0]}").ShouldBe((true, true, null, "db0/k"));
        record.Encode().ToArray().ShouldBe(stored);
    }

    [Theory]
    [InlineData(Quorums.Each, "Indeterminate")]
    [InlineData(3, "Indeterminate")]
    [InlineData(2, "2,2")]
    public void An_origin_takes_a_committed_record_as_proof_of_only_a_majority(int w, string reply)
    {
        _programs.Options = new(W: w);
        _programs.Delays = (_, to, message) => IsOutcomeInWest(to, message) || message is ProgramResponse;

        _programs.Run(Other, Both).ShouldBe(reply);
    }

    [Theory]
    [InlineData(Quorums.Each)]
    [InlineData(3)]
    public void A_write_that_finds_its_effect_on_a_majority_brings_it_to_W_owners(int w)
    {
        _programs.Delays = (_, to, _) => to.Node == West;
        _world.Run(Primary, "del k").ShouldBe("1");
        _world.Run(Primary, "setnx k 5").ShouldBe("1");
        _programs.Delays = (_, _, _) => false;
        _world.Trace.Clear();

        ulong again = _world.Ask(Primary, to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("setnx k 5"), new(W: w), to));

        _world.Finish(again).ShouldBe("0");
        _world.Trace.TakeWhile(sent => sent.Message is not GatewayOperationResponse).Count(sent => IsWriteInWest(sent.To, sent.Message)).ShouldBe(1);
    }

    private bool IsOutcomeInWest(Address to, Message message) => to.Node == West && message is StoreWriteRequest { Key.IsDecision: true } write
        && SiblingSetCodec.TryDecode(write.Object, out SiblingSet set) && DecisionRecord.Decode(set.Intent) is { IsCommitted: true };

    private bool IsWriteInWest(Address to, Message message) => to.Node == West && message is StoreWriteRequest;
}
