using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Faults;

/// <summary>Injects the planned faults, and heals.</summary>
/// <param name="sees">Whether a node sees another one as reachable.</param>
internal sealed class FaultInjector(SimWorld world, SimNetwork network, Func<SimNode, SimNode, bool> sees)
{
    private readonly int[] _injected = new int[Enum.GetValues<FaultKind>().Length];
    private readonly List<SimNode>[] _liars = [.. world.Nodes.Select(static _ => new List<SimNode>())];

    /// <summary>How many faults of each kind took effect.</summary>
    public IReadOnlyList<int> Injected => _injected;

    public void Start(IReadOnlyList<PlannedFault> faults)
    {
        foreach (PlannedFault fault in faults)
            world.After(fault.At, () => Inject(fault));
    }

    /// <summary>Ends all faults: restarts the nodes that are down, and those that cannot continue.</summary>
    public void Heal()
    {
        world.IsHealed = true;
        world.Trace.Note(world.Now, -1, "everything heals");
        network.Heal();
        foreach (SimNode node in world.Deployed)
        {
            node.PausedUntil = Math.Min(node.PausedUntil, world.Now);
            node.Life?.Wake();
            node.SlowUntil = 0;
            node.SendsUntilDeath = 0;
            node.DiskSlowUntil = 0;
            HealDisk(node.Disk);
            if (node.IsRotten && !CanHealRecords(node))
            {
                world.Crash(node, losesPower: false);
                world.Disks.Replace(node);
            }
            else if (node.Life is { } life && !life.Store.Log.Status.Writable)
            {
                world.Crash(node, losesPower: false);
            }

            world.Boot(node);
        }
    }

    // From other owners, if there are any.
    private bool CanHealRecords(SimNode node) => node.IsUp && world.Ring.ReplicaCount > 1 && world.Members.Count > 1;

    private void Inject(PlannedFault fault)
    {
        fault = Aimed(fault);
        if (world.IsHealed || !TryInject(fault))
            return;
        _injected[(int)fault.Kind]++;
        world.Trace.Note(
            world.Now, fault.Node,
                $"fault {fault.Index}: {fault.Kind}, peer node-{fault.Peer + 1}, {fault.Duration / TimeSpan.TicksPerMillisecond} ms",
                fault.Number);
    }

    // Moves the fault to a machine that has a process; without changes of members, all have one.
    private PlannedFault Aimed(PlannedFault fault)
    {
        SimNode[] deployed = [.. world.Deployed];
        return deployed.Length == 0
            ? fault
            : fault with { Node = deployed[fault.Node % deployed.Length].Index, Peer = deployed[fault.Peer % deployed.Length].Index };
    }

    private bool TryInject(PlannedFault fault)
    {
        SimNode node = world.Nodes[fault.Node];
        return fault.Kind switch
        {
            FaultKind.Partition or FaultKind.OneWay or FaultKind.Clog or FaultKind.LongPartition or FaultKind.DatacenterCut => Cut(fault),
            FaultKind.Reset or FaultKind.Loss or FaultKind.Duplicate or FaultKind.Reorder or FaultKind.SlowLink or FaultKind.Bandwidth =>
                Disturb(fault),
            FaultKind.Kill => Stop(node, losesPower: false, fault.Duration),
            FaultKind.PowerCut => Stop(node, losesPower: true, fault.Duration),
            FaultKind.Blackout => Blackout(fault.Duration),
            FaultKind.DatacenterOutage => StopDatacenter(fault),
            FaultKind.ClockBack => RestartInThePast(node, fault),
            FaultKind.LongAbsence => Stop(node, losesPower: (fault.Number & 1) != 0 && MayLose(node), fault.Duration),
            FaultKind.Wipe or FaultKind.LongWipe => Wipe(node, fault.Duration),
            FaultKind.Restore => Restore(node, fault.Duration),
            FaultKind.Snapshot => TakeSnapshot(node, fault),
            FaultKind.BitRot => RotIndex(node, fault.Number) | Rot(node, fault),
            FaultKind.ForgedMessage => ForgedMessages.Send(world, network, sees, fault, _liars[fault.Node]),
            _ => Weaken(node, fault),
        };
    }

    // Faults that change how a node behaves from now on.
    private bool Weaken(SimNode node, PlannedFault fault)
    {
        long until = world.Now + fault.Duration;
        SimDisk disk = node.Disk;
        switch (fault.Kind)
        {
            case FaultKind.Pause or FaultKind.LongPause: node.PausedUntil = Math.Max(node.PausedUntil, until); break;
            case FaultKind.SlowNode: node.SlowUntil = until; break;
            case FaultKind.ClockJump: node.Clock.Jump(JumpOf(fault)); break;
            case FaultKind.SlowDisk: node.DiskSlowUntil = until; break;
            case FaultKind.TornWrite: disk.CallsUntilPowerCut = 1 + (int)(fault.Number % 12); break;
            case FaultKind.KillMidTurn: node.SendsUntilDeath = 1 + (int)(fault.Number % 30); break;
            case FaultKind.WriteError: disk.FailingWrites = 1; break;
            case FaultKind.SyncError: disk.FailingSyncs = 1; break;
            case FaultKind.FullDisk: Fill(disk, fault.Number); break;
            default: throw new InvalidOperationException($"Every kind of fault is injected somewhere; {fault.Kind} is not: add it.");
        }

        if (fault.Kind is FaultKind.WriteError or FaultKind.SyncError or FaultKind.FullDisk)
            world.After(fault.Duration, () => Mend(node, disk));
        return node.IsUp;
    }

    private bool Cut(PlannedFault fault)
    {
        foreach (SimLink link in network.Links)
        {
            if (link.From == link.To || !IsCut(link, fault))
                continue;
            // An isolated node heals link by link.
            long duration =
                fault.Kind == FaultKind.Clog ? fault.Duration * (1 + ((link.From * 7) + (link.To * 3)) % 4) / 2 : fault.Duration;
            network.Block(link, duration);
        }

        return world.Nodes.Length > 1;
    }

    private bool IsInDatacenterOf(PlannedFault fault, int node) =>
        world.Nodes[node].Member.Datacenter == world.Nodes[fault.Node].Member.Datacenter;

    private bool StopDatacenter(PlannedFault fault)
    {
        foreach (SimNode node in world.Nodes.Where(node => IsInDatacenterOf(fault, node.Index)))
            Stop(node, losesPower: world.Shape.Durability == Durability.Always, fault.Duration);
        return true;
    }

    private bool IsCut(SimLink link, PlannedFault fault) => fault.Kind switch
    {
        FaultKind.DatacenterCut => IsInDatacenterOf(fault, link.From) != IsInDatacenterOf(fault, link.To),
        FaultKind.OneWay => link.From == fault.Node && link.To == fault.Peer,
        FaultKind.Clog => link.From == fault.Node || link.To == fault.Node,
        FaultKind.LongPartition when fault.Number >> 63 != 0 => link.From == fault.Node || link.To == fault.Node,
        _ => ((fault.Number >> link.From) & 1) != ((fault.Number >> link.To) & 1),
    };

    private bool Disturb(PlannedFault fault)
    {
        if (fault.Node == fault.Peer)
            return false;
        SimLink link = network.Link(fault.Node, fault.Peer);
        if (fault.Kind == FaultKind.Reset)
        {
            network.Reset(link);
            return true;
        }

        SetDisturbed(link, fault.Kind, isOn: true);
        world.After(fault.Duration, () => SetDisturbed(link, fault.Kind, isOn: false));
        return true;
    }

    private static void SetDisturbed(SimLink link, FaultKind kind, bool isOn)
    {
        switch (kind)
        {
            case FaultKind.Loss: link.Loss = isOn ? 0.3 : 0; break;
            case FaultKind.Duplicate: link.Duplicates = isOn ? 0.3 : 0; break;
            case FaultKind.Reorder: link.Reorders = isOn; break;
            case FaultKind.SlowLink: link.Slowness = isOn ? 30 : 1; break;
            default: link.BytesPerMilli = isOn ? 20 : 0; break;
        }
    }

    private bool Stop(SimNode node, bool losesPower, long duration)
    {
        if (!node.IsUp || (losesPower && !MayLose(node)))
            return false;
        world.Crash(node, losesPower);
        world.After(duration, () => world.Boot(node));
        return true;
    }

    private bool Blackout(long duration)
    {
        if (world.Shape.Durability != Durability.Always)
            return false;
        foreach (SimNode node in world.Nodes)
            Stop(node, losesPower: true, (duration / 2) + (node.Index * TimeSpan.TicksPerMillisecond));
        return true;
    }

    private bool RestartInThePast(SimNode node, PlannedFault fault)
    {
        if (!node.IsUp)
            return false;
        node.Clock.Jump(-Math.Abs(JumpOf(fault)) * ((fault.Number >> 62) == 3 ? 24 : 1));
        return Stop(node, losesPower: false, fault.Duration);
    }

    // A small correction, some seconds, or up to an hour in either direction: id generators wait for the first.
    private static long JumpOf(PlannedFault fault)
    {
        long most = (fault.Number >> 62) switch
        {
            0 => 100 * TimeSpan.TicksPerMillisecond,
            1 => 3 * TimeSpan.TicksPerSecond,
            _ => TimeSpan.TicksPerHour,
        };
        return (long)(fault.Number % (2UL * (ulong)most)) - most;
    }

    private bool Wipe(SimNode node, long duration)
    {
        if (!node.IsUp || world.Disks.Losses.Count >= world.Shape.LostDisksMax || !MayForget(node))
            return false;
        world.Crash(node, losesPower: false);
        world.Disks.Replace(node);
        world.After(duration, () => world.Boot(node));
        return true;
    }

    // The backup was made some time before; restoring it loses the data written since. A backup that is too old is made
    // again.
    private bool Restore(SimNode node, long duration)
    {
        if (!node.IsUp || node.IsRotten || world.Disks.Losses.Count >= world.Shape.LostDisksMax || !MayForget(node))
            return false;
        if (node.Backup is null || world.Now + duration - node.BackupAt > world.Shape.Grace)
        {
            if (duration >= world.Shape.Grace / 2)
                return false;
            node.Backup = node.Disk.Copy();
            node.BackupAt = world.Now;
            node.BackupMembers = StoredConfiguration.Of(node.Life!.Store)?.Everyone ?? world.Founding.Members;
            world.After(duration, () => _ = !world.IsHealed && Restore(node, duration));
            return true;
        }

        world.Crash(node, losesPower: false);
        if (KnowsMember(node))
            world.Disks.Restore(node, node.Backup);
        else
            world.Disks.Replace(node);
        node.Backup = null;
        world.After(duration, () => world.Boot(node));
        return true;
    }

    // The fault counts only once the disk is reset.
    private bool TakeSnapshot(SimNode node, PlannedFault fault)
    {
        if (node is { IsUp: true, IsRotten: false, IsReset: false })
        {
            var snapshot = new DiskSnapshot(world, node);
            world.After(fault.Duration, () => ResetWhenSafe(node, snapshot));
        }

        return false;
    }

    private void ResetWhenSafe(SimNode node, DiskSnapshot snapshot)
    {
        if (world.IsHealed || world.Disks.Losses.Count >= world.Shape.LostDisksMax)
            return;
        if (!snapshot.IsReplaceable || !MayForget(node))
        {
            world.After(TimeSpan.TicksPerSecond / 10, () => ResetWhenSafe(node, snapshot));
            return;
        }

        _injected[(int)FaultKind.Snapshot]++;
        snapshot.Reset();
        world.Boot(node);
    }

    // A node finds its cluster through the members that its directory lists. When all of them have left since the backup, operators start
    // with an empty directory instead.
    private bool KnowsMember(SimNode node) =>
        node.BackupMembers.Any(known => known.Node != node.Id && world.Members.Any(member => member.Id == known.Node));

    // At a weaker durability level a power failure loses acknowledged writes, which counts as a lost disk.
    private bool MayLose(SimNode node) =>
        world.Shape.Durability == Durability.Always || (node.IsUp && world.Disks.Losses.Count < world.Shape.LostDisksMax);

    // Where members change, a majority must remember their promises; otherwise nothing can ever be decided again.
    // A further loss beside a reset disk could make the cluster keep that disk's data, for which fewer promises hold.
    // An upgrade needs decisions too, and any member may become late in it, which takes its vote as the loss of a disk does.
    private bool MayForget(SimNode node) => !world.Deployed.Any(static other => other.IsReset)
        && (world.Shape is { Changes: false, Upgrades: false } || world.Deployment.MayForget(node))
        && (!world.Shape.Upgrades || world.Line.Newest.Generation > 0);

    // An index holds nothing that the log does not, so it may be damaged at any time.
    private static bool RotIndex(SimNode node, ulong place)
    {
        SimFile[] indexes = [.. node.Disk.Files
            .Where(static file => file.Key.EndsWith(".index", StringComparison.Ordinal) && file.Value.Length > 0)
            .Select(static file => file.Value)];
        if (indexes.Length == 0)
            return false;
        SimFile index = indexes[place % (ulong)indexes.Length];
        index.Rot((long)((place >> 8) % (ulong)index.Length), (int)(place >> 60) & 7);
        return true;
    }

    private bool Rot(SimNode node, PlannedFault fault)
    {
        int rotten = world.Nodes.Count(static other => other.IsRotten);
        // Its disk is replaced later: until then no member leaves.
        if (node.IsRotten || world.Disks.Losses.Count + rotten >= world.Shape.LostDisksMax || !MayForget(node)
            || world.Line.Newest.Staged.Count > 0)
            return false;
        foreach ((string name, SimFile file) in node.Disk.Files)
        {
            if (!name.EndsWith(".log", StringComparison.Ordinal) || file.Vouched < 128)
                continue;
            node.IsRotten = true;
            Rot(node, file, fault.Number);
            return true;
        }

        return false;
    }

    // Tries some places, because most of a log is superseded: a record in use is damaged in most cases, but not in all.
    private void Rot(SimNode node, SimFile file, ulong place)
    {
        int bit = (int)(place >> 60) & 7;
        for (int tries = 0; tries < 12; tries++, place = StableHash.Of(BitConverter.GetBytes(place)))
        {
            long offset = 64 + (long)(place % (ulong)(file.Vouched - 64));
            file.Rot(offset, bit);
            if (!node.IsUp || world.Damaged.Find(node) || tries == 11)
                return;
            file.Rot(offset, bit);
        }
    }

    // Others fill the disk, at once or up to some segments: then the store comes to the end of the space by itself.
    private void Fill(SimDisk disk, ulong number) =>
        disk.CapacityBytes = disk.UsedBytes + (long)(number % (ulong)(8 * world.Shape.SegmentBytes));

    // The operator sees that the store is read-only, repairs the disk and restarts the node. After a full disk, it continues by itself.
    private void Mend(SimNode node, SimDisk disk)
    {
        HealDisk(disk);
        if (world.IsHealed || node.Life is not { } life || life.Store.Log.Status.Writable)
            return;
        world.Crash(node, losesPower: false);
        world.After(TimeSpan.TicksPerMillisecond * 50, () => world.Boot(node));
    }

    private static void HealDisk(SimDisk disk)
    {
        disk.CallsUntilPowerCut = 0;
        disk.FailingSyncs = 0;
        disk.FailingWrites = 0;
        disk.CapacityBytes = long.MaxValue;
    }
}
