using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>Whole nodes count on their replicated logs, while members come, go and lose their disks.</summary>
public sealed class LogHostTests
{
    private readonly int[] _counters = new int[8];
    private readonly List<(NodeId From, RaftEnvelope Envelope)> _sent = [];
    private readonly Dictionary<LogName, (ulong Term, NodeId Node)> _leaders = [];
    private DistantCluster _cluster = null!;

    private SimWorld World => _cluster.World;

    private SimNode Leader => World.NodeOf(_leaders.MaxBy(static one => one.Key.Epoch).Value.Node);

    [Fact]
    public void An_idle_cluster_sends_no_message_of_a_log() => IsSilent(nodes: 5, partitions: 4);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Nor_do_a_hundred_idle_members() => IsSilent(nodes: 100, partitions: 128);

    [Fact]
    public void No_command_fails_while_all_owners_are_replaced()
    {
        Start(nodes: 3, machines: 6);
        (SimNode[] old, SimNode[] joining) = (World.Nodes[..3], World.Nodes[3..]);
        Array.ForEach(joining, node => World.Deployment.StartJoiner(node, World.Line.Newest));

        _cluster.Change(() => Count(node: 3), [.. joining.Select(Join), .. old.Select(Leave)]);
        _cluster.Kill(0, 1, 2);

        Count(node: 4);
        _leaders.Keys.Max(static name => name.Epoch).ShouldBe(3UL);
    }

    [Fact]
    public void A_log_that_has_ended_answers_that_it_is_sealed_also_after_a_restart()
    {
        Start(nodes: 3, machines: 4);
        LogName first = _leaders.Keys.Single();
        World.Deployment.StartJoiner(World.Nodes[3], World.Line.Newest);
        _cluster.Change(() => Count(node: 0), Join(World.Nodes[3]));
        Restart(World.Nodes[0]);

        var inquiry = new LeaderRequest(first, Term: 2, new LogRequestId(Origin: 1, Number: 1, DoneBelow: 0), new InquireTask(7));
        OutcomeOf(inquiry).ShouldBe(LeaderOutcome.Sealed);
        OutcomeOf(inquiry with { Task = new PipelineTask([]), First = new(Term: 2, Commit: 1) }).ShouldBe(LeaderOutcome.Unknown);
        OutcomeOf(inquiry with { Log = first with { Epoch = 4 } }).ShouldBe(LeaderOutcome.NotLeader);

        LeaderOutcome OutcomeOf(LeaderRequest request) =>
            _cluster.Ask<LeaderResponses>(0, to => new LeaderRequests([request], to), ActorRole.Groups).Responses.Single().Outcome;
    }

    [Fact]
    public void A_member_with_a_new_disk_counts_again_after_its_snapshot()
    {
        Start(nodes: 3);
        (SimNode leader, SimNode[] others) = (Leader, [.. World.PeersOf(Leader)]);
        World.Crash(others[0], losesPower: true);
        World.Disks.Replace(others[0]);
        World.Boot(others[0]);
        _cluster.Pass(seconds: 10);

        _sent.Exists(one => one.From == others[0].Id && one.Envelope.Message is AppendResponse { Responder.IsRecovering: true })
            .ShouldBeTrue();
        _cluster.Kill(leader.Index);
        _cluster.Pass(seconds: 1);
        Count(others[0].Index);
    }

    [Fact]
    public void A_member_that_lacks_purged_entries_takes_a_snapshot()
    {
        Start(nodes: 3);
        (SimNode leader, SimNode[] others) = (Leader, [.. World.PeersOf(Leader)]);
        _cluster.Kill(others[0].Index);
        Count(leader.Index);
        _cluster.Ask<PurgeResponse>(leader.Index, static to => new PurgeEntriesRequest(to), ActorRole.Groups).Left.ShouldBeEmpty();
        _sent.Clear();

        Restart(others[0]);
        _cluster.Kill(others[1].Index);

        _sent.Exists(static one => one.Envelope.Message is SnapshotRequest).ShouldBeTrue();
        Count(others[0].Index);
    }

    [Fact]
    public void The_only_survivor_keeps_its_writes_and_continues_above_the_floor()
    {
        Start(nodes: 3);
        _cluster.Kill(1, 2);
        _cluster.Pass(seconds: 5);

        _cluster.Refound(0);

        _cluster.Get(0, "k0", new(R: 1)).ShouldNotBeEmpty();
        _leaders.MaxBy(static one => one.Key.Epoch).Value.Term.ShouldBeGreaterThan(3600UL);
    }

    [Fact]
    public void An_only_owner_that_was_declared_dead_for_an_abort_serves_again()
    {
        Start(nodes: 3, machines: 4);
        _cluster.Change(() => Count(node: 0), new StagedChange(ChangeKind.Replicas, new(ClusterChange.AllNodes), null) { ReplicaCount = 1 });
        SimNode away = World.Nodes[1..3].First(node => World.Ring.ReplicasOf(node.Id) > 0);
        World.Deployment.StartJoiner(World.Nodes[3], World.Line.Newest);
        _cluster.Kill(away.Index);

        _cluster.Decide(to => new TopologyStageRequest(Join(World.Nodes[3]), IsTakenBack: false, to));
        _cluster.Decide(to => new TopologyCommitRequest(World.Line.Newest.Epoch, to));
        _cluster.Decide(to => new TopologyAbortRequest([away.Id], to));
        _cluster.Pass(seconds: 10);
        World.Line.Newest.Phase.ShouldBe(TopologyPhase.Settled);
        Restart(away);

        Count(node: 0);
    }

    [Fact]
    public void A_node_that_stops_hands_its_logs_over()
    {
        Start(nodes: 3);
        SimNode stopping = Leader;

        Drain().ShouldBe(1);
        _cluster.Pass(seconds: 0.05);

        (Drain(), Leader == stopping).ShouldBe((0, false));

        int Drain() => _cluster.Ask<GatewayDrainResponse>(stopping.Index, static to => new GatewayDrainRequest(to), ActorRole.Groups).UnderWay;
    }

    [Fact]
    public void The_lead_returns_to_the_first_datacenter()
    {
        Start(nodes: 3, layout: "east=1,west=1,north=1");
        _cluster.Pass(seconds: 5);
        SimNode first = Leader;
        first.Member.Datacenter.ShouldBe("east");
        _cluster.Kill(first.Index);
        _cluster.Pass(seconds: 5);
        Leader.ShouldNotBe(first);

        Restart(first);

        Leader.ShouldBe(first);
    }

    private static StagedChange Join(SimNode node) => new(ChangeKind.Join, node.Id, node.Member);

    private static StagedChange Leave(SimNode node) => new(ChangeKind.Leave, node.Id, null);

    private void Start(int nodes, int machines = 0, string? layout = null, WorldSeams? seams = null)
    {
        _cluster = new DistantCluster(layout, nodes, machines, seams: seams);
        World.Observers.Add(new Listener(this));
        Count(node: 0);
    }

    private void IsSilent(int nodes, int partitions)
    {
        Start(nodes, seams: new WorldSeams { Shape = shape => shape with { Partitions = partitions } });
        _cluster.Pass(seconds: 2);
        _sent.Clear();

        _cluster.Pass(seconds: 30);

        _sent.ShouldBeEmpty();
    }

    private void Restart(SimNode node)
    {
        World.Crash(node, losesPower: true);
        World.Boot(node);
        _cluster.Pass(seconds: 8);
    }

    // Each counter rises by exactly one.
    private void Count(int node)
    {
        for (int key = 0; key < _counters.Length; key++)
            _cluster.Run(node, $"INCR k{key}").ShouldBe($":{++_counters[key]}");
    }

    private sealed class Listener(LogHostTests test) : IWorldObserver
    {
        public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
        {
            foreach (RaftEnvelope envelope in (message as RaftEnvelopes)?.Envelopes ?? [])
            {
                test._sent.Add((from.Node, envelope));
                if (envelope.Message is AppendRequest append)
                    test._leaders[envelope.Log] = (append.Term, from.Node);
            }

            // A leader without followers sends nothing.
            if (message is LeaderChanged changed && changed.Leader == from.Node)
                test._leaders[changed.Log] = (changed.Term, from.Node);
        }
    }
}
