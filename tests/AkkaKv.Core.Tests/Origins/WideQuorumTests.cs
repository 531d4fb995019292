using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>East has two owners and west has one, so a majority does not need west.</summary>
public sealed class WideQuorumTests
{
    private const string Both = "incr k;incr b";

    private readonly TestWorld _world = new(votes: true);
    private readonly TestPrograms _programs;

    public WideQuorumTests()
    {
        _world.Adopt(_world.Topology with
        {
            Epoch = 2,
            Datacenters = DatacenterLayout.Of("east=2,west=1"),
            Members = [.. _world.Nodes.Select(node => new RingMember(node) { Datacenter = node == West ? "west" : "east" })],
        });
        _world.Advance(TimeSpan.FromSeconds(1));
        _programs = new TestPrograms(_world);
        foreach (NodeId node in _world.Nodes)
            _world.RunAll(node, [.. Enumerable.Range(0, 40).Select(at => $"set route{at} 1")]);
        _programs.Run(West, Both).ShouldBe("1,1");
        Leader = _world.Trace.Last(sent => OriginWorld.TasksOf(sent.Message).Any(task => task is ProgramTask)).To.Node;
        _world.Trace.Clear();
    }

    private NodeId West => _world.Nodes[2];

    private NodeId Leader { get; }

    [Theory]
    [InlineData(Quorums.Each, false, "Indeterminate")]
    [InlineData(3, false, "Indeterminate")]
    [InlineData(Quorums.Each, true, "2,2")]
    public void A_commit_is_acknowledged_only_once_W_owners_have_it(int w, bool westReturns, string reply)
    {
        _programs.Options = new(W: w);
        _programs.Delays = (_, to, _) => to.Node == West && to.Role == ActorRole.Store;
        List<string> result = _programs.Start(Leader, Both);
        result.ShouldBeEmpty();

        if (westReturns)
            _programs.Release();

        _programs.Finish(result).ShouldBe(reply);
        _world.RunAll(Leader, "get k", "get b").ShouldBe(["2", "2"]);
    }

    [Fact]
    public void A_transaction_that_needs_a_lost_datacenter_names_its_owner()
    {
        NodeId east = _world.Nodes[0];
        _world.Split(West);
        _world.Advance(TimeSpan.FromSeconds(5));

        KvError? error = new TestTransaction(_world, east, "db0", number: 1) { Options = new(W: Quorums.Each) }
            .Start(TransactionAction.Execute, "incr k").Error;

        (error?.Code, error?.Outcome).ShouldBe((KvErrorCode.NotEnoughReplicas, KvOutcome.NotAttempted));
        error!.Detail.ShouldContain(West.Name);
    }

    [Theory]
    [InlineData(Quorums.Each)]
    [InlineData(3)]
    public void A_write_that_finds_its_effect_on_a_majority_waits_for_W_owners(int w)
    {
        _programs.Delays = (_, to, _) => to.Node == West;
        _world.Run(Leader, "del k").ShouldBe("1");
        _world.Run(Leader, "setnx k 5").ShouldBe("1");

        ulong again = _world.Ask(Leader, to => new GatewayOperationRequest(OrderWorld.Key, OrderWorld.CommandOf("setnx k 5"), new(W: w), to));

        _world.Reply<GatewayOperationResponse>(again).ShouldBeNull();
        _programs.Delays = (_, _, _) => false;
        _programs.Release();
        _world.Finish(again).ShouldBe("0");
    }
}
