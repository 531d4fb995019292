namespace AkkaKv.Api;

/// <summary>Errors about the state of one node: it starts, stops, is overloaded, or has left. Another node may answer.</summary>
internal static class NodeErrors
{
    /// <summary>The node has reached its limit of concurrent requests.</summary>
    public static KvError Busy(string node, int underWay) => new(
        KvErrorCode.Busy,
        $"Node {node} has reached its limit of {underWay} concurrent requests. Nothing was sent. Retry in a moment, or ask another node.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>The node's limit on calls from this process is reached.</summary>
    public static KvError Busy(string node) => new(
        KvErrorCode.Busy,
        $"Node {node} has reached its limit of concurrent requests. Nothing was sent. Retry in a moment.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>A limit of the HTTP server is reached.</summary>
    /// <param name="limit">The limit with its unit and its setting.</param>
    public static KvError AtLimit(string limit) => new(
        KvErrorCode.Busy, $"This node has reached its limit of {limit}. Retry in a moment, or ask another node.", Retryable: true);

    /// <summary>Too few owners have listed their keys.</summary>
    internal static KvError KeysMissing(IReadOnlyList<string> owners) => new(
        KvErrorCode.QuorumNotReached,
        $"Keys may be missing, because {string.Join(", ", owners)} did not list theirs. "
        + "Retry with the same cursor. If that fails too, check that these nodes run, and have this node's release.",
        Retryable: true,
        Nodes: owners);

    /// <summary>A checkpoint or one of its files is unknown.</summary>
    public static KvError NoCheckpoint(string node) => new(
        KvErrorCode.NoCheckpoint,
        $"{node} has no such checkpoint or file. A checkpoint ends when the node restarts, or when it is idle. Start the backup again.");

    /// <summary>The node's store has no files.</summary>
    public static KvError NoFiles(string node) => new(
        KvErrorCode.NoCheckpoint, $"{node} keeps its data in memory, so it has no files to back up. Use 'akkakv export --key-by-key'.");

    /// <summary>The disk failed to read a file of a checkpoint.</summary>
    public static KvError FileUnreadable(string node, string file, string reason) => new(
        KvErrorCode.DataCorrupt, $"{node} cannot read {file}: {reason}. Run 'akkakv repair --node {node}', and check its disk.");

    /// <summary>The node does not serve requests yet, or no longer.</summary>
    /// <param name="node">Its name.</param>
    /// <param name="reason">Why, as a sentence.</param>
    public static KvError NotServing(string node, string reason) => new(
        KvErrorCode.NotReady, $"{reason} Nothing was sent. Retry in a moment, or ask another node.", Retryable: true, Nodes: [node]);

    /// <summary>The node has no ring yet.</summary>
    public static KvError NoRing() => new(
        KvErrorCode.NotReady, "The node is starting and does not know its ring yet. Nothing was sent. Retry in a moment.", Retryable: true);

    /// <summary>The node's clock is far ahead, so the node cannot compute when a value expires.</summary>
    public static KvError ClockAhead(string node, TimeSpan ahead) => NotServing(
        node,
        FormattableString.Invariant($"The clock of {node} is {ahead.TotalSeconds:#,0} s ahead of every other member's, so a value that ")
            + "expires would expire at the wrong time. Correct the clock.");

    /// <summary>The node is no longer in the ring. It may still hand over its data.</summary>
    public static KvError HasLeft() => new(
        KvErrorCode.NotReady, "The node is leaving the cluster, or has left it. Nothing was sent. Ask a member.", Retryable: true);

    /// <param name="absent">The members that the node does not reach.</param>
    internal static KvError Upgrading(IReadOnlyList<string> absent) => new(
        KvErrorCode.NotReady,
        "The members are upgrading the data of an earlier release. Nothing was sent. " + (absent.Count == 0
            ? "Retry in a moment. A running change of the members ends first."
            : $"This node does not reach {string.Join(", ", absent)}. Start every member with this release, or remove a lost one with "
                + "'akkakv cluster leave NODE --dead'."),
        Retryable: true);

    internal static KvError OutdatedDirectory() => new(
        KvErrorCode.NotReady, "The node's data directory is an old copy. Nothing was sent. Ask another member.", Retryable: true);

    /// <summary>The node has not been in the ring since its start.</summary>
    public static KvError NotMemberYet() => new(
        KvErrorCode.NotReady,
        "The node is not in the ring, and reaches no member: its join is not staged yet, or it has left. Nothing was sent. Ask a member.",
        Retryable: true);

    /// <summary>A request was sent, and no usable response arrived. A write may have had an effect.</summary>
    /// <param name="happened">What happened, as a sentence.</param>
    /// <param name="isRead">A read changes nothing.</param>
    public static KvError NoResponse(string happened, bool isRead) => isRead
        ? new KvError(KvErrorCode.QuorumNotReached, $"{happened} Nothing was changed. Retry.", Retryable: true)
        : new KvError(
            KvErrorCode.QuorumNotReached,
            $"{happened} The write may or may not have taken effect. Read the key before you write it again.",
            KvOutcome.Indeterminate,
            Retryable: true);

    /// <summary>The node stopped during the request.</summary>
    public static KvError Stopped(string node, KvOutcome outcome) => new(
        KvErrorCode.NotReady,
        outcome == KvOutcome.NotAttempted
            ? $"Node {node} stopped during the request. Nothing was changed. Ask another node."
            : $"Node {node} stopped during the request. The write may still appear. "
            + "Read the key on another node before you write it again.",
        outcome,
        Retryable: outcome == KvOutcome.NotAttempted,
        Nodes: [node]);

    /// <summary>The node did not report its members in time.</summary>
    public static KvError StatusTimeout() => new(
        KvErrorCode.NotReady,
        "Timed out waiting for the cluster status. The node may be starting, stopping or overloaded. "
        + "Retry in a moment, or ask another node.",
        Retryable: true);

    /// <summary>The node did not report its repair in time.</summary>
    public static KvError RepairTimeout() => new(
        KvErrorCode.NotReady,
        "Timed out waiting for the repair status. The node may be starting, stopping or overloaded, and the repair may already be running. "
        + "Retry: a retry joins the running repair.",
        KvOutcome.Indeterminate,
        Retryable: true);

    /// <summary>The node did not compute a plan in time.</summary>
    public static KvError PlanTimeout(string node, TimeSpan timeout) => new(
        KvErrorCode.NoPlan,
        $"Timed out after {timeout.TotalSeconds:0} s waiting for {node} to compute the plan. "
        + "Nothing was changed. Retry, or ask another node.");

    /// <summary>There is no plan. The reason is a whole sentence.</summary>
    public static KvError NoPlan(string reason) => new(KvErrorCode.NoPlan, reason);

    /// <summary>No decision about a change arrived in time.</summary>
    public static KvError ChangeTimeout(string node, TimeSpan timeout) => new(
        KvErrorCode.NotReady,
        $"Timed out after {timeout.TotalSeconds:0} s waiting for {node} to report the decision of a majority of the members. "
        + "The change may still be decided. Read 'akkakv cluster status' before you repeat it.",
        KvOutcome.Indeterminate,
        Retryable: true);

    /// <summary>The node was started without ids.</summary>
    public static KvError NoIds(string node) => new(
        KvErrorCode.IdsUnavailable, $"Node {node} makes no ids: it was started without them. Ask another node.");

    /// <summary>The increment scheme is not configured.</summary>
    public static KvError IncrementNotConfigured(string node) => new(
        KvErrorCode.IdsUnavailable,
        $"Node {node} makes no increments: it does not know how many nodes share the numbers. "
        + "Set Ids:IncrementNodes, the same on every node, and Ids:IncrementIndex, a different one on each.",
        Nodes: [node]);
}
