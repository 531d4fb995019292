using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Everything that is known about a finished run, and which writes cover which.</summary>
internal sealed class RunEvidence(SimWorld world, DotChecker dots, IReadOnlyList<WorkloadKey> keys, History history, FinalState final)
{
    private readonly ILookup<int?, KeyValuePair<int, long>> _forgotten =
        dots.AllForgotten.ToLookup(one => history.Find(one.Key)?.Key.Index);
    private HashSet<int>[]? _final;

    public IReadOnlyList<WorkloadKey> Keys { get; } = keys;

    public History History { get; } = history;

    /// <summary>By key, then by rank of the owner.</summary>
    public IReadOnlyList<SiblingSet[]> FinalObjects => final.Objects;

    public IReadOnlyList<Operation> FinalReads => final.Reads;

    /// <summary>Objects found at the end on nodes that do not own them.</summary>
    public IReadOnlyList<StrayObject> Strays => final.Strays;

    public Coverage Coverage { get; } = new(dots, keys.Count, history);

    public DotChecker Dots { get; } = dots;

    public Excuses Excuses => world.Excuses;

    /// <summary>Whether the limits of the seed cause Busy without any fault.</summary>
    public bool IsCrowded => world.Shape.IsCrowded;

    public RunCounts Counts => world.Counts;

    /// <summary>
    /// The operations whose values and tombstones the replicas of a key hold at the end; 0 for a value that was never
    /// written.
    /// </summary>
    public IReadOnlySet<int> Final(int key) =>
        (_final ??= [.. FinalObjects.Select(sets => sets.SelectMany(OperationsIn).ToHashSet())])[key];

    /// <summary>
    /// True when the read cannot have missed the write: strict quorums that overlap in a replica whose disk was not
    /// lost, and the read started after the write was acknowledged. Copies on a node declared dead do not count,
    /// wherever the quorums overlap: another node that acknowledged the write brought it to the later owners.
    /// </summary>
    public bool MustMeet(Operation read, Operation write)
    {
        if (!read.Strict || !write.Strict || !write.IsAcknowledgedWrite || write.CompletedAt >= read.InvokedAt)
            return false;
        bool shareDatacenter = read.NamedW is not null && write.NamedW is { } w
            && (w == Quorums.Each || world.Nodes[read.Node].Member.Datacenter == world.Nodes[write.Node].Member.Datacenter);
        int overlap = shareDatacenter ? 1 : read.R + write.W - Math.Max(read.N, write.N);

        // A damaged record is healed from the owners by the cluster's own N, so only there do the quorums still overlap.
        int damaged = Math.Max(read.N, write.N) > world.Shape.Replicas ? Damaged(write, read.CompletedAt) : 0;
        return overlap > 0 && overlap > DisksLost(write.InvokedAt, read.CompletedAt) + damaged
            && MustSurvive(write, read.CompletedAt) && !MayBeAnsweredByTheDead(read);
    }

    // A living node that was declared dead may ask only other such nodes, where these are enough.
    private bool MayBeAnsweredByTheDead(Operation read) =>
        world.LivingDead.HowMany(read.InvokedAt, read.CompletedAt, read.Node) > 0
        && read.R <= world.LivingDead.HowMany(read.InvokedAt, read.CompletedAt);

    /// <summary>
    /// The operations of clients that succeeded, by session and key, in the order in which they finished.
    /// </summary>
    public IEnumerable<List<Operation>> Timelines() => History.Operations
        .Where(static operation => operation is { Session: >= 0, Outcome: OperationOutcome.Ok })
        .GroupBy(static operation => (operation.Session, operation.Key.Index))
        .OrderBy(static timeline => timeline.Key)
        .Select(static timeline => timeline.ToList());

    /// <summary>
    /// Whether the read returned the write or what covers it, or a delete or expired value that does was reaped by
    /// then.
    /// </summary>
    public bool Knew(Operation read, int write) =>
        Coverage.SeenByClient(read).Contains(write) || IsForgotten(write, read.Key.Index, read.CompletedAt);

    /// <summary>Whether the write, or what covers it, was deleted or expired and a replica has reaped it.</summary>
    public bool IsForgotten(int write, int key, long by) =>
        _forgotten[key].Any(one => one.Value <= by && (one.Key == write || Coverage.Covers(one.Key, write)));

    /// <summary>The number of disks lost in an interval.</summary>
    public int DisksLost(long from, long to) => DisksLost(world, from, to);

    /// <summary>
    /// The number of copies of a write that do not count by then: on lost disks, in damaged records, and on nodes declared dead.
    /// </summary>
    public int CopiesLost(Operation write, long to) => CopiesLost(world, write.Key.Store, write.InvokedAt, to);

    /// <inheritdoc cref="CopiesLost(Operation, long)"/>
    public static int CopiesLost(SimWorld world, StoreKey key, long from, long to) =>
        DisksLost(world, from, to) + world.Damaged.HowMany(key, from, to) + world.LivingDead.HowMany(from, to);

    /// <summary>Whether a copy of an acknowledged write is left at that time.</summary>
    public bool MustSurvive(Operation write, long to = long.MaxValue) => CopiesLost(write, to) is var lost
        && (lost == 0 || lost < world.Line.CopiesKept(write.HasDefaultQuorum ? null : write.W, write.RingEpoch));

    private static int DisksLost(SimWorld world, long from, long to) => world.Disks.Losses.Count(at => at >= from && at <= to);

    private int Damaged(Operation write, long to) => world.Damaged.HowMany(write.Key.Store, write.InvokedAt, to);

    /// <summary>The operations whose values and tombstones a set holds; 0 for a value that was never written.</summary>
    public List<int> OperationsIn(SiblingSet set)
    {
        var found = new List<int>(set.Count);
        foreach (VersionedValue value in set.Values)
            found.Add(value.Content.IsTombstone ? Dots.OperationOf(value.Dot) : PayloadCodec.OperationOf(value.Content.Payload));
        return found;
    }
}
