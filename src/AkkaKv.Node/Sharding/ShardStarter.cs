using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Sharding;

/// <summary>
/// Starts the entities of the partitions that belong on this node, at the start and whenever one of them is missing, so that the
/// shards lie where the ring says before the first request needs them.
/// </summary>
internal sealed class ShardStarter(NodeId self, IActorRef region, ShardPlacement placement, EntityTable entities, AkkaMembers members)
    : UntypedActor, IWithTimers
{
    public const string ActorName = "akkakv-shards";

    // Each start costs the coordinator a write of its state.
    private const int StartsPerTick = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(StartTick.Instance, StartTick.Instance, TimeSpan.Zero, Interval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StartTick: StartMissing(); break;

            // The acknowledgements of the region: the table of entities says more.
            default: Unhandled(message); break;
        }
    }

    private void StartMissing()
    {
        members.AskNames(Context.System);
        var nodes = new HashSet<NodeId>(members.Reachable().Values);
        int started = 0;
        foreach (int partition in placement.PartitionsOf(self, nodes.Contains))
        {
            if (entities.IsHere(partition))
                continue;
            region.Tell(new ShardRegion.StartEntity(PartitionShards.EntityOf(partition)), Self);
            if (++started == StartsPerTick)
                return;
        }
    }

    private sealed class StartTick : INotInfluenceReceiveTimeout, INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static StartTick Instance { get; } = new();
    }
}

/// <summary>The partitions whose entity is on this node. Entities write it; any thread may read it.</summary>
internal sealed class EntityTable(int partitions)
{
    private readonly bool[] _isHere = new bool[partitions];

    public bool IsHere(int partition) => partition < _isHere.Length && Volatile.Read(ref _isHere[partition]);

    public void Set(int partition, bool isHere)
    {
        if (partition < _isHere.Length)
            Volatile.Write(ref _isHere[partition], isHere);
    }
}
