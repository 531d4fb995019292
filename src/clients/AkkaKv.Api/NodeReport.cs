namespace AkkaKv.Api;

/// <summary>The hints that a node keeps for one member.</summary>
/// <param name="Target">The owner that they are for.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="Bytes">The bytes of their objects.</param>
/// <param name="OldestAge">The age of the oldest.</param>
public sealed record HintsInfo(string Target, long Keys, long Bytes, TimeSpan OldestAge);

/// <summary>Deleted and expired keys of the partitions that a node sweeps, and why they are not removed yet.</summary>
/// <param name="Dead">The number that the last sweeps found.</param>
/// <param name="Waiting">Their number by reason, most frequent first.</param>
public sealed record ReapInfo(long Dead, IReadOnlyList<ReapReason> Waiting);

/// <summary>A reason why deleted and expired keys are not removed yet.</summary>
/// <param name="Reason">A few words for a person.</param>
/// <param name="Keys">The number of keys.</param>
public sealed record ReapReason(string Reason, long Keys);

/// <summary>The progress of the scheduled anti-entropy of a node.</summary>
/// <param name="TreeBytes">Memory of its Merkle trees.</param>
/// <param name="Pause">The current pause between two steps; it grows while client requests are slower than usual.</param>
/// <param name="WaitingFor">The reason for waiting; empty while it works.</param>
public sealed record AntiEntropyInfo(long TreeBytes, TimeSpan Pause, string WaitingFor)
{
    /// <summary>The comparisons that are running, of a repair on command too.</summary>
    public IReadOnlyList<ExchangeInfo> Exchanges { get; init; } = [];
}

/// <summary>A running comparison of one partition with another owner.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Peer">The other owner.</param>
/// <param name="Step">Its current step, such as <c>walking-tree</c> or <c>moving-objects</c>.</param>
/// <param name="Age">The time since it began.</param>
/// <param name="DifferingKeys">Keys found to differ so far.</param>
/// <param name="KeysMoved">Objects moved so far, in either direction.</param>
/// <param name="WaitingFor">The reason for waiting; empty while it works.</param>
public sealed record ExchangeInfo(
    int Partition, string Peer, string Step, TimeSpan Age, long DifferingKeys, long KeysMoved, string WaitingFor);

/// <summary>Everything that one node reports about the cluster and its own background work.</summary>
/// <param name="Members">Ordered by name, each with its <see cref="MemberInfo.Health"/>.</param>
/// <param name="Hints">The hints that the node keeps, by target.</param>
/// <param name="Reaping">Deleted and expired keys that are not removed yet.</param>
/// <param name="AntiEntropy">The scheduled comparison of replicas.</param>
/// <param name="Repair">The last repair on command since the node started; null for none.</param>
/// <param name="IsComplete">False when a part of the node did not answer in time, so that its figures are missing.</param>
public sealed record NodeReport(
    IReadOnlyList<MemberInfo> Members,
    IReadOnlyList<HintsInfo> Hints,
    ReapInfo Reaping,
    AntiEntropyInfo AntiEntropy,
    RepairInfo? Repair,
    bool IsComplete)
{
    /// <summary>Events since the node started, by name in lower case with underscores: <c>read_repairs</c>.</summary>
    public IReadOnlyDictionary<string, long> Counters { get; init; } = new SortedDictionary<string, long>(StringComparer.Ordinal);

    /// <summary>The report of a node whose parts do not answer.</summary>
    public static NodeReport Nothing { get; } = new([], [], new ReapInfo(0, []), new AntiEntropyInfo(0, TimeSpan.Zero, ""), null, false);
}
