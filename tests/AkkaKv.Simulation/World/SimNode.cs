using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Disk;

namespace AkkaKv.Simulation.World;

/// <summary>One machine: it keeps its name, disk and clock while processes start and end.</summary>
internal sealed class SimNode(int index, NodeClock clock)
{
    public const long AmpleMemoryBytes = 1L << 40;

    public int Index { get; } = index;

    public NodeId Id { get; } = NameOf(index);

    public NodeClock Clock { get; } = clock;

    /// <summary>The time by which values expire on this node.</summary>
    public DateTimeOffset ClusterNow => Life?.ClusterNow ?? Clock.GetUtcNow();

    public required SimDisk Disk { get; set; }

    /// <summary>The member entry of the operator.</summary>
    public required RingMember Member { get; set; }

    /// <summary>The machine should have a process, which is restarted whenever it dies.</summary>
    public bool IsDeployed { get; set; }

    /// <summary>Its machine is lost permanently, with its disk.</summary>
    public bool IsDead { get; set; }

    /// <summary>Operators wrongly believe that the machine is lost.</summary>
    public bool IsSilent { get; set; }

    /// <summary>It was once taken for lost: an operator may still declare it dead, so its vote is not counted on.</summary>
    public bool IsDoubted { get; set; }

    public bool SeemsDead => IsDead || IsSilent;

    /// <summary>
    /// The configuration for the process when the disk has none; null for the list of the first members.
    /// </summary>
    public ClusterConfiguration? StartsWith { get; set; }

    /// <summary>
    /// The disk is empty while the cluster has changed: the operator asks a member for the configuration first.
    /// </summary>
    public bool MustAsk { get; set; }

    /// <summary>The disk has a configuration newer than the first.</summary>
    public bool HoldsConfiguration { get; set; }

    /// <summary>The id of the directory as the last process found it; 0 for a disk that was never opened.</summary>
    public ulong StoreId { get; set; }

    /// <summary>The format level that its processes allow.</summary>
    public FormatLevel FormatsMax { get; set; }

    /// <summary>The memory for the store of its next process.</summary>
    public long MemoryBytesMax { get; set; } = AmpleMemoryBytes;

    /// <summary>The running process; null while the node is down.</summary>
    public NodeLifecycle? Life { get; set; }

    /// <summary>How many processes were started here so far.</summary>
    public int Boots { get; set; }

    /// <summary>How many disks it has had.</summary>
    public int Disks { get; set; } = 1;

    /// <summary>
    /// Its disk has damaged data. The process heals the records that it can read no longer. If it ends before it has replaced the file, the
    /// store opens again only when the file has an index; otherwise the operator replaces the disk.
    /// </summary>
    public bool IsRotten { get; set; }

    /// <summary>The next start takes a new identity.</summary>
    public bool RenewsActor { get; set; }

    /// <summary>Its disk is an older one: when the node has left, it holds what it had cleared.</summary>
    public bool IsRestored { get; set; }

    /// <summary>Its disk was reset to a snapshot, and has not been set aside yet.</summary>
    public bool IsReset { get; set; }

    /// <summary>An earlier copy of the disk.</summary>
    public SimDisk? Backup { get; set; }

    /// <summary>The time of the backup.</summary>
    public long BackupAt { get; set; }

    /// <summary>The members that the directory listed when <see cref="Backup"/> was made.</summary>
    public IReadOnlyList<RingMember> BackupMembers { get; set; } = [];

    /// <summary>
    /// The process dies when it sends the n-th message from now on, in the middle of a handler; 0 for never.
    /// </summary>
    public int SendsUntilDeath { get; set; }

    /// <summary>The process sleeps until then while other nodes run.</summary>
    public long PausedUntil { get; set; }

    /// <summary>Until this time everything that it does takes longer.</summary>
    public long SlowUntil { get; set; }

    /// <summary>Until this time its disk is slow.</summary>
    public long DiskSlowUntil { get; set; }

    public bool IsUp => Life is not null;

    /// <summary>The actor that coordinates the transactions of an event loop.</summary>
    public Address Origin(ulong loop = 0) => new(Id, ActorRole.Origin, loop);

    public static NodeId NameOf(int index) => new($"node-{index + 1}");

    public static int IndexOf(NodeId node) => int.Parse(node.Name.AsSpan(5)) - 1;
}
