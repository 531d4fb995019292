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
/// <remarks>Each start costs the shard coordinator a write of its whole state. A request starts its own shard, so these can wait.</remarks>
/// <param name="isBusy">True while the node's clients need the processor.</param>
internal sealed class ShardStarter(
    NodeId self, IActorRef region, ShardPlacement placement, EntityTable entities, AkkaMembers members, Func<bool> isBusy)
    : UntypedActor, IWithTimers
{
    public const string ActorName = "akkakv-shards";

    // Each acknowledgement begins a further start.
    private const int StartsPerTick = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private Queue<int> _missing = new();

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(StartTick), new StartTick(), TimeSpan.Zero, Interval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StartTick: OnTick(); break;
            case CurrentRegions known: OnRegions(known); break;
            default: StartMissing(isBusy() ? 0 : 1); break; // An acknowledgement, whose type is internal to Akka.
        }
    }

    private void OnTick()
    {
        members.AskNames(Context.System);
        var nodes = new HashSet<NodeId>(members.Reachable().Values);
        if (_missing.Count == 0)
            _missing = new Queue<int>(placement.PartitionsOf(self, nodes.Contains).Where(partition => !entities.IsHere(partition)));
        if (_missing.Count > 0 && members.AreAllReachable())
            region.Tell(GetCurrentRegions.Instance, Self);
    }

    // The region warns twice a second of a start that it must buffer. So starts wait until the coordinator responds, and has given up
    // the regions of dead members.
    private void OnRegions(CurrentRegions known)
    {
        if (known.Regions.Count > 0 && known.Regions.All(members.Reachable().ContainsKey))
            StartMissing(isBusy() ? 1 : StartsPerTick);
    }

    private void StartMissing(int count)
    {
        while (count > 0 && _missing.TryDequeue(out int partition))
        {
            if (entities.IsHere(partition))
                continue;
            region.Tell(new ShardRegion.StartEntity(PartitionShards.EntityOf(partition)), Self);
            count--;
        }
    }

    private sealed record StartTick : INotInfluenceReceiveTimeout, INoSerializationVerificationNeeded, IDeadLetterSuppression;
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
