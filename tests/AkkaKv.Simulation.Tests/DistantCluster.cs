using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Node;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>Whole nodes in datacenters that are 80 ms apart, on virtual time.</summary>
internal sealed class DistantCluster : IWorldObserver
{
    public const long Millisecond = TimeSpan.TicksPerMillisecond;
    public const long RoundTrip = 80 * Millisecond;

    /// <param name="layout">Null for a cluster that has no datacenters yet.</param>
    public DistantCluster(
        string? layout, int nodes, int machines = 0, Func<NodeOptions, NodeOptions>? tune = null, WorldSeams? seams = null)
    {
        seams ??= new WorldSeams();
        var datacenters = DatacenterLayout.Of(layout);
        World = new DrillCluster(seed: 1, nodes, shape => seams.Shape(shape with
        {
            Datacenters = datacenters, Replicas = datacenters?.N ?? 3, Machines = machines, FarLatency = RoundTrip / 2,
            Latency = Millisecond / 10, SyncDelay = Millisecond / 2, SegmentBytes = 1 << 20, HintBytesMax = 1 << 30, Partitions = 4,
            Resizes = true, Formats = FormatScenario.Newest, RepairsItself = true, CompareInterval = TimeSpan.TicksPerDay,
            LoopsMax = 1, LostDisksMax = 1, DotsPerBlock = 1024,
        }), new WorldSeams { ActorPlans = options => seams.ActorPlans(tune?.Invoke(options) ?? options) }).World;
        World.Observers.Add(this);
        Pass(seconds: 5);
    }

    public SimWorld World { get; }

    /// <summary>The messages between datacenters so far.</summary>
    public List<Message> Far { get; } = [];

    /// <summary>The requests that were sent to leaders so far.</summary>
    public List<LeaderRequest> Ordered { get; } = [];

    /// <summary>The time of the last call, in round trips between datacenters.</summary>
    public long RoundTrips { get; private set; }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (!World.Ring.AreNear(from.Node, to.Node))
            Far.Add(message);
        if (message is LeaderRequests batch)
            Ordered.AddRange(batch.Requests);
    }

    public void Pass(double seconds) => World.RunUntil(static () => false, World.Now + (long)(seconds * TimeSpan.TicksPerSecond));

    /// <summary>The nodes notice it only after a while.</summary>
    public void Cut(string datacenter, int seconds)
    {
        var network = (SimNetwork)World.Network;
        foreach (SimLink link in network.Links.Where(link => IsIn(link.From) != IsIn(link.To)))
            network.Block(link, seconds * TimeSpan.TicksPerSecond);

        bool IsIn(int node) => World.Nodes[node].Member.Datacenter == datacenter;
    }

    public void Kill(params int[] nodes) => Array.ForEach(nodes, node => World.Crash(World.Nodes[node], losesPower: true));

    /// <summary>The value is the key's name, unless it is given.</summary>
    public KvError? Put(int node, string key, RequestOptions options, PutRequest? put = null) => Write(node, key, options, put).Error;

    public KvResult<WriteReceipt> Write(int node, string key, RequestOptions options, PutRequest? put = null) =>
        Ask<PutResponse>(node, to => new GatewayPutRequest(KeyOf(key), put ?? new(KeyOf(key).Name), options, to)).Result;

    public string Get(int node, string key, RequestOptions options) => string.Join(' ', Ask<GetResponse>(
        node, to => new GatewayGetRequest(KeyOf(key), options, to)).Result.Value.Siblings.Select(one => Encoding.UTF8.GetString(one.Value.Span)));

    /// <returns>Null after an error.</returns>
    public string? Run(int node, string line, int? w = null, string bucket = "b")
    {
        var key = EntryKey.FromText(bucket, line.Split(' ')[1]);
        var done = Ask<GatewayOperationResponse>(node, to => new GatewayOperationRequest(key, CommandOf(line), new(W: w), to));
        return done.Result.ValueOrDefault is { } result ? Encoding.UTF8.GetString(result.Reply.Span).Trim() : null;
    }

    public KvError? Transact(int node, RequestOptions options, params string[] lines)
    {
        var attempt = new TransactionAttempt((ulong)World.Now, World.Now, options);
        TransactionStep[] steps = [.. lines.Select(line => new TransactionStep(KeyOf(line.Split(' ')[1]), CommandOf(line)))];
        return Send(TransactionAction.Run, steps) ?? Send(TransactionAction.Commit, []);

        KvError? Send(TransactionAction action, TransactionStep[] some) => Ask<TransactionResponse>(
            node, to => new TransactionRequest(attempt, action, some, action == TransactionAction.Run, to), ActorRole.Origin).Error;
    }

    /// <summary>Founds the cluster again with these nodes.</summary>
    public void Refound(params int[] nodes)
    {
        TopologyViewResponse[] views = [.. nodes.Select(node => Ask<TopologyViewResponse>(node, to => new TopologyViewRequest(to), ActorRole.Topology))];
        ClusterConfiguration plan = Refounding.Plan(views[0], 0).Configuration.ShouldNotBeNull();
        foreach (int node in nodes)
            Ask<TopologyChangeResponse>(node, to => new RefoundRequest(plan, to), ActorRole.Topology).IsDone.ShouldBeTrue();
        Pass(seconds: 20);
    }

    /// <returns>The key's version; null after an error.</returns>
    public long? Strong(int node, StepKind kind) => Ask<RegisterResponse>(node, to => new GatewayStrongRequest(
        new StrongRequest("strong:b", [new StrongStep(kind, "k"u8.ToArray())]), to)).Result.ValueOrDefault?.Steps[0].Version;

    /// <summary>Stages and commits changes, and repeats a load until the first node has entered their result.</summary>
    public void Change(Action load, params StagedChange[] changes)
    {
        foreach (StagedChange change in changes)
            Decide(to => new TopologyStageRequest(change, IsTakenBack: false, to));
        Decide(to => new TopologyCommitRequest(World.Line.Newest.Epoch, to));
        for (int turn = 0; World.Line.Newest is not { Phase: TopologyPhase.Settled, Staged: [] }; turn++, Pass(0.02))
        {
            turn.ShouldBeLessThan(2000);
            load();
        }

        Pass(seconds: 2);
    }

    public T Ask<T>(int node, Func<Address, Message> request, ActorRole role = ActorRole.Gateway)
    {
        (Message? reply, long began, long patience) = (null, World.Now, 20 * TimeSpan.TicksPerSecond);
        World.Calls.Ask(World.Nodes[node], new Address(World.Nodes[node].Id, role, 0), request, patience, message => reply = message);
        World.RunUntil(() => reply is not null, began + patience);
        RoundTrips = (World.Now - began) / RoundTrip;
        return reply.ShouldBeOfType<T>($"{World.Violation}");
    }

    private static EntryKey KeyOf(string name) => EntryKey.FromText("b", name);

    private static CommandOperation CommandOf(string line) => new([.. line.Split(' ').Select(Encoding.UTF8.GetBytes)], IsResp3: false);

    public void Decide(Func<Address, Message> order, int node = 0)
    {
        var done = Ask<TopologyChangeResponse>(node, order, ActorRole.Topology);
        done.IsDone.ShouldBeTrue(done.Detail.Text);
    }
}
