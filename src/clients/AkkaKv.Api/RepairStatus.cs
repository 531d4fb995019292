using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The states of a repair on command.</summary>
[JsonConverter(typeof(EnumTextConverter<RepairState>))]
public enum RepairState
{
    /// <summary>The node did not report in time.</summary>
    Unknown,

    /// <summary>No repair since the node started.</summary>
    None,

    /// <summary>Running.</summary>
    Running,

    /// <summary>Finished.</summary>
    Done,
}

/// <summary>The progress of a repair on command: the node compares all its partitions with every other owner.</summary>
/// <param name="StartedAt">By the node's wall clock.</param>
/// <param name="FinishedAt">Null while it runs.</param>
/// <param name="PartitionsDone">Partitions that were compared with all of their other owners.</param>
/// <param name="Partitions">Partitions that the node owns.</param>
/// <param name="DifferingKeys">Keys that differed.</param>
/// <param name="KeysMoved">Objects moved, in either direction.</param>
/// <param name="BytesMoved">Their bytes.</param>
/// <param name="DamagedKeys">Keys whose record on this node is damaged and could not be replaced yet.</param>
/// <param name="WaitingFor">The reason for waiting; empty while it works, and when it is done.</param>
public sealed record RepairInfo(
    DateTimeOffset StartedAt,
    DateTimeOffset? FinishedAt,
    int PartitionsDone,
    int Partitions,
    long DifferingKeys,
    long KeysMoved,
    long BytesMoved,
    long DamagedKeys,
    string WaitingFor)
{
    /// <summary>Its comparisons that are running.</summary>
    public IReadOnlyList<ExchangeInfo> Exchanges { get; init; } = [];
}

/// <summary>The last repair on command of a node.</summary>
/// <param name="State">Its state.</param>
/// <param name="Repair">Its progress; null when the state is <see cref="RepairState.None"/> or <see cref="RepairState.Unknown"/>.</param>
/// <param name="Joined">After a start: true when the repair was already running.</param>
public sealed record RepairStatus(RepairState State, RepairInfo? Repair, bool Joined = false)
{
    /// <summary>The repair of a report.</summary>
    public static RepairStatus Of(NodeReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new RepairStatus(StateOf(report.Repair, report.IsComplete), report.Repair);
    }

    /// <summary>The state of a repair; null is none, or unknown when the report is not complete.</summary>
    public static RepairState StateOf(RepairInfo? repair, bool isComplete) => repair switch
    {
        null => isComplete ? RepairState.None : RepairState.Unknown,
        { FinishedAt: null } => RepairState.Running,
        _ => RepairState.Done,
    };
}
