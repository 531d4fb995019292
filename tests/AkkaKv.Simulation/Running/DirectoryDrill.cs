using AkkaKv.Api;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Registers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The faults of <see cref="DirectoryDrill"/>.</summary>
internal enum DirectoryFault
{
    /// <summary>One disk is reset to a snapshot from before a delete that is reaped since.</summary>
    OneSnapshot,

    /// <summary>All disks are reset to snapshots that were taken seconds apart.</summary>
    AllSnapshots,

    /// <summary>Two owners of a strong key lose their disks, and the third has missed the last writes.</summary>
    MostCopies,

    /// <summary>The ticket server loses its disk, and later some nodes increment with another n than the others.</summary>
    Counters,
}

/// <summary>Losses of disks that the promises of the ordinary workloads do not cover, in a cluster of their own.</summary>
internal sealed class DirectoryDrill
{
    public const string StaysDeleted = "a snapshot of one disk brings no deleted key back";
    public const string KeepsData = "a cluster continues with its data after its disks were lost or reset";
    public const string VersionsRise = "versions rise after the loss of most copies, and the loss is reported";
    public const string NumbersDiffer = "no ticket and no increment repeats after a lost disk or a changed setting";

    private const int TriesMax = 120;
    private const string StrongBucket = "strong:drill";

    private static readonly EntryKey Kept = EntryKey.FromText("drill", "kept");
    private static readonly EntryKey Deleted = EntryKey.FromText("drill", "deleted");
    private static readonly byte[] StrongKey = [1];

    private readonly DrillCluster _cluster;
    private readonly RandomSource _random;
    private readonly HashSet<(bool IsTicket, long Number)> _issued = [];
    private readonly HashSet<NodeId> _withNewStep = [];
    private long _version;
    private byte _value;

    public DirectoryDrill(ulong seed, WorldSeams seams)
    {
        _random = new RandomSource(seed);
        WorldSeams counting = seams with { ActorPlans = node => seams.ActorPlans(node with { Ids = IdsOf(node) }) };
        _cluster = new DrillCluster(seed, _random.Of(3, 4, 5), ShapeOf, counting);
    }

    private SimWorld World => _cluster.World;

    public Violation? Run(DirectoryFault fault)
    {
        AwaitRecovery();
        Work();
        switch (fault)
        {
            case DirectoryFault.OneSnapshot: ResetOne(); break;
            case DirectoryFault.AllSnapshots: ResetAll(); break;
            case DirectoryFault.MostCopies: LoseMost(); break;
            default: DisturbCounters(); break;
        }

        Repeat("a read of the first value", () => _cluster.Get(Kept, _cluster.AllOwners).ValueOrDefault is { Found: true });
        Work();
        return World.Violation;
    }

    private static WorldShape ShapeOf(WorldShape shape) => shape.WithResets() with
    {
        Formats = FormatScenario.Newest, FreesExpired = true, Grace = 3 * Second, Partitions = 4, SegmentBytes = 64 << 10,
    };

    private IdOptions IdsOf(NodeOptions node) => new()
    {
        TicketNodes = [SimNode.NameOf(0)],
        IncrementNodes = node.Topology.Members.Count + (_withNewStep.Contains(node.Self) ? 1 : 0),
        IncrementIndex = SimNode.IndexOf(node.Self),
        CounterBlock = 20,
        CeilingAhead = 400,
    };

    private void ResetOne()
    {
        var stored = StoreKey.Of(Deleted.Bucket, Deleted.Name.Span);
        SimNode node = _random.Of<SimNode>(World.OwnersOf(stored));
        Overwrite(Deleted);
        var snapshot = new DiskSnapshot(World, node);
        Work();
        Repeat("the delete", () => _cluster.Delete(Deleted, context: null, _cluster.AllOwners).IsSuccess);
        Repeat("the reaping", () => World.Nodes.All(one => one.Life!.Store.Look(stored).Object.IsEmpty));
        snapshot.Reset();
        StartUnderCrashes();
        Repeat("a read of the deleted key", () =>
        {
            KvResult<EntrySnapshot> read = _cluster.Get(Deleted, _cluster.AllOwners);
            if (read.ValueOrDefault is { Found: true })
                World.Fail(StaysDeleted, $"the key has returned with the snapshot of {node.Id}");
            return read.IsSuccess;
        });
    }

    // What was issued after the last snapshot is known nowhere, so nothing is.
    private void ResetAll()
    {
        var snapshots = new List<DiskSnapshot>();
        foreach (SimNode node in World.Nodes.OrderBy(_ => _random.NextUInt64()))
        {
            Work();
            World.Wait(3 * Second);
            snapshots.Add(new DiskSnapshot(World, node));
        }

        snapshots.ForEach(static snapshot => snapshot.Reset());
        StartUnderCrashes();
    }

    private void LoseMost()
    {
        var register = StoreKey.Holding(StrongBucket, StrongKey);
        SimNode[] owners = [.. World.OwnersOf(register).OrderBy(_ => _random.NextUInt64())];
        World.Wait(3 * Second);
        World.Crash(owners[0], losesPower: false);

        // Each restart begins a round. The survivor would pass a few of them without any floor.
        for (int rounds = 0; rounds < 8; rounds++)
        {
            Array.ForEach(owners[1..], World.Restart);
            Repeat("a strong write without one owner", TryWriteStrong);
        }

        Array.ForEach(owners[1..], Wipe);
        _cluster.StartAll();
        Repeat("a strong write after the loss", TryWriteStrong);
        AwaitRecovery();
        if (World.Nodes.Any(node => Recoveries.DirectoryOf(node)?.Table.Loss.Partitions.Contains(World.Ring.PartitionOf(register)) != true))
            World.Fail(VersionsRise, "not all nodes report the partition of the key");
    }

    private void DisturbCounters()
    {
        Wipe(World.Nodes[0]);
        StartUnderCrashes();
        Work();
        foreach (SimNode node in World.Nodes[1..])
            ChangeStep(node);

        // Far enough for the node with the old n to reach the first numbers of the others.
        for (int rounds = 0; rounds < 20; rounds++)
            Array.ForEach(World.Nodes, node => TryTake(node, IdAddresses.Increment(node.Id)));
        _withNewStep.Add(World.Nodes[0].Id);
        Wipe(World.Nodes[0]);
        StartUnderCrashes();
    }

    private void ChangeStep(SimNode node)
    {
        _withNewStep.Add(node.Id);
        World.Restart(node);
        _cluster.StartAll();
    }

    private void Wipe(SimNode node)
    {
        World.Crash(node, losesPower: false);
        World.Disks.Replace(node);
    }

    private void StartUnderCrashes()
    {
        foreach (SimNode node in World.Nodes)
            World.Boot(node);
        for (int crashes = _random.Next(4); crashes > 0; crashes--)
        {
            World.Wait(_random.Micros(1_000, 300_000));
            SimNode node = _random.Of<SimNode>(World.Nodes);
            World.Crash(node, losesPower: true);
            World.Boot(node);
        }

        World.Wait(2 * Second);
        AwaitRecovery();
    }

    private void AwaitRecovery() => Repeat("the recovery", () => World.Nodes.All(
        static node => Recoveries.IsRefilled(node) && Recoveries.DirectoryOf(node) is { Stage: DirectoryStage.Current }));

    private void Work()
    {
        Overwrite(Kept);
        Repeat("a strong write", TryWriteStrong);
        Repeat("a ticket", () => TryTake(World.Nodes[0], IdAddresses.Tickets(World.Nodes[0].Id)));
        foreach (SimNode node in World.Nodes)
            Repeat($"an increment of {node.Id}", () => TryTake(node, IdAddresses.Increment(node.Id)));
    }

    // A write under the name of an earlier one would be acknowledged and then discarded.
    private void Overwrite(EntryKey key)
    {
        byte value = ++_value;
        Repeat("a put", () => _cluster.Put(key, new PutRequest(new[] { value }), _cluster.AllOwners).IsSuccess);
        Repeat("a read of that put", () =>
            _cluster.Get(key, _cluster.AllOwners).ValueOrDefault?.Siblings.Any(found => found.Value.Span[0] == value) is true);
    }

    private bool TryWriteStrong()
    {
        var put = new StrongRequest(StrongBucket, [new StrongStep(StepKind.Put, StrongKey)]);
        if (_cluster.Ask(replyTo => new GatewayStrongRequest(put, replyTo)) is not RegisterResponse { Result.ValueOrDefault: { } written })
            return false;
        if (written.Steps[0].Version <= _version)
            World.Fail(VersionsRise, $"version {written.Steps[0].Version} came after {_version}");
        _version = written.Steps[0].Version;
        return true;
    }

    private bool TryTake(SimNode node, Address counter)
    {
        IdsResponse? response = null;
        World.Calls.Ask(node, counter, to => new IdsRequest(100, Ticket: 0, to), 2 * Second, reply => response = (IdsResponse?)reply);
        World.RunUntil(() => response is not null, World.Now + (2 * Second));
        foreach ((long first, int count, long step) in response?.Ranges ?? [])
        {
            if (!Enumerable.Range(0, count).All(at => _issued.Add((counter == IdAddresses.Tickets(node.Id), first + (at * step)))))
                World.Fail(NumbersDiffer, $"{counter} has issued one of {count} numbers from {first} again");
        }

        return response is { Refusal: null };
    }

    private void Repeat(string step, Func<bool> succeeds)
    {
        for (int tries = 1; World.Violation is null && !succeeds(); tries++)
        {
            if (tries == TriesMax)
                World.Fail(KeepsData, $"{step} failed {TriesMax} times");
            World.Wait(Second / 2);
        }
    }
}
