namespace AkkaKv.Api;

/// <summary>Why a quorum was not reached.</summary>
internal enum QuorumObstacle
{
    /// <summary>The others refused.</summary>
    Refused,

    /// <summary>The others did not respond in time.</summary>
    Silent,

    /// <summary>The members have changed, and the coordinator has not received the new ring.</summary>
    OlderRing,
}

/// <summary>The quorum that a request needed from the owners of its key, and its result.</summary>
/// <param name="Needed">R or W.</param>
/// <param name="Owners">N.</param>
/// <param name="Got">The owners that answered.</param>
/// <param name="Obstacle">Why the others did not.</param>
/// <param name="Timeout">The timeout of the request.</param>
/// <param name="Missing">The names of the others.</param>
internal sealed record QuorumFacts(
    int Needed, int Owners, int Got, QuorumObstacle Obstacle, TimeSpan Timeout, IReadOnlyList<string> Missing);

/// <summary>The second half of a write's quorum while the members change: the owners in the other ring.</summary>
/// <param name="Needed">How many of them must acknowledge.</param>
/// <param name="Owners">Their names.</param>
/// <param name="Got">How many did.</param>
/// <param name="IsShort">The first half was reached, but this one was not.</param>
internal sealed record SecondQuorumFacts(int Needed, IReadOnlyList<string> Owners, int Got, bool IsShort);

/// <summary>Errors of requests that too few owners of the key could serve.</summary>
internal static class QuorumErrors
{
    /// <summary>A read got fewer answers than R.</summary>
    /// <param name="facts">The quorum of the read.</param>
    /// <param name="sawDamage">An owner has a damaged record of the key.</param>
    public static KvError ReadFailed(QuorumFacts facts, bool sawDamage)
    {
        string damage = sawDamage ? " An owner has a damaged record of the key, which is replaced from the other owners." : "";
        return new KvError(
            sawDamage ? KvErrorCode.DataCorrupt : KvErrorCode.QuorumNotReached,
            $"The read needs {facts.Needed} of {facts.Owners} replicas, and {facts.Got} answered. {MissingText(facts)}{damage} "
                + "Nothing was changed. Try again, or use a smaller R.",
            KvOutcome.NotAttempted,
            Retryable: true,
            facts.Needed,
            facts.Got,
            facts.Missing);
    }

    /// <summary>A read found no value, but only on replicas that may lack it.</summary>
    internal static KvError AbsenceUnproven(int needed, IReadOnlyList<string> missing) => new(
        KvErrorCode.QuorumNotReached,
        "The replicas that answered have no value of the key, but some of them may lack it: they have lost data, or are new owners. "
            + $"No answer from: {string.Join(", ", missing)}. Nothing was changed. Try again when these are back.",
        KvOutcome.NotAttempted,
        Retryable: true,
        needed,
        Nodes: missing);

    /// <summary>A write got fewer acknowledgements than W, after it was sent.</summary>
    /// <param name="facts">The quorum of the write.</param>
    /// <param name="second">Null while the members do not change.</param>
    public static KvError WriteFailed(QuorumFacts facts, SecondQuorumFacts? second)
    {
        string half = second is null
            ? ""
            : $" The cluster's members are changing, so it also needs {second.Needed} of {second.Owners.Count} owners in the other ring "
                + $"({string.Join(", ", second.Owners)}), and {second.Got} stored it.";
        return new KvError(
            KvErrorCode.QuorumNotReached,
            $"The write needs {facts.Needed} of {facts.Owners} replicas, and {facts.Got} stored it.{half} {MissingText(facts)} "
                + "The write may still appear. Read the key before you write it again.",
            KvOutcome.Indeterminate,
            Retryable: false,
            second is { IsShort: true } ? second.Needed : facts.Needed,
            second is { IsShort: true } ? second.Got : facts.Got,
            facts.Missing);
    }

    /// <summary>The write ended before anything was stored.</summary>
    public static KvError WriteNotBegun(int needed, QuorumObstacle obstacle, TimeSpan timeout) => new(
        KvErrorCode.QuorumNotReached,
        $"The write was not started: {Text(obstacle, timeout)}. Nothing was stored. Try again in a moment, or ask another node.",
        KvOutcome.NotAttempted,
        Retryable: true,
        needed,
        0);

    /// <summary>A replica has not received the ring with which the write was planned.</summary>
    public static KvError OlderRing(string node) => new(
        KvErrorCode.NotReady,
        $"The write was not started: {Text(QuorumObstacle.OlderRing, default)}. Nothing was stored. Try again in a moment.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>The node that received the forwarded write does not have the ring with which it was planned.</summary>
    public static KvError PassedToOlderRing(string node) => new(
        KvErrorCode.NotReady,
        $"The write was forwarded to {node}, but {Text(QuorumObstacle.OlderRing, default)}. Nothing was stored. Try again in a moment.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>The node that received the forwarded write does not own the key.</summary>
    /// <param name="node">That node.</param>
    /// <param name="owners">The owners in its ring.</param>
    /// <param name="isPlannedByOlderRing">Otherwise the nodes' configurations differ.</param>
    public static KvError PassedToOther(string node, IReadOnlyList<string> owners, bool isPlannedByOlderRing) => new(
        KvErrorCode.NotReady,
        $"The write was forwarded to {node}, which is not an owner of the key in its own ring (owners: {string.Join(", ", owners)}). "
            + "Nothing was stored. " + (isPlannedByOlderRing
                ? "The cluster's members have changed meanwhile. Try again in a moment."
                : "The nodes' configurations differ. Compare `cluster:members` on all nodes."),
        Retryable: isPlannedByOlderRing,
        Nodes: [node]);

    /// <summary>No owner of the key accepted a write in time.</summary>
    public static KvError NoOwnerAccepted(int needed, TimeSpan timeout, IReadOnlyList<string> silent) => new(
        KvErrorCode.NotEnoughReplicas,
        $"An owner of the key must start the write, but none responded within {timeout.TotalMilliseconds:0} ms: "
            + $"{string.Join(", ", silent)}. Nothing was stored. Try again.",
        KvOutcome.NotAttempted,
        Retryable: true,
        needed,
        0,
        silent);

    /// <summary>The owner that received the forwarded write did not respond in time.</summary>
    public static KvError OwnerSilent(string owner, TimeSpan timeout) => new(
        KvErrorCode.QuorumNotReached,
        $"The write was forwarded to {owner}, an owner of the key, which did not respond within {timeout.TotalMilliseconds:0} ms. "
            + "The write may still appear. Read the key before you write it again.",
        KvOutcome.Indeterminate,
        Nodes: [owner]);

    /// <summary>Too few nodes are reachable, so nothing was sent.</summary>
    /// <param name="needed">R or W.</param>
    /// <param name="owners">N.</param>
    /// <param name="reachableOwners">The owners that are reachable.</param>
    /// <param name="reachable">The reachable owners and fallback nodes.</param>
    /// <param name="isStrict">Only owners count.</param>
    /// <param name="missing">The names of the owners that are not reachable.</param>
    public static KvError Unreachable(
        int needed, int owners, int reachableOwners, int reachable, bool isStrict, IReadOnlyList<string> missing) => NotSent(
        isStrict
            ? $"{needed} of the key's {owners} owners must be reachable, and {reachableOwners} are."
            : $"{needed} nodes must be reachable, at least one of them an owner of the key. "
                + $"Now {reachableOwners} of {owners} owners and {reachable - reachableOwners} fallback nodes are.",
        needed,
        reachable,
        missing);

    /// <summary>The same as <see cref="Unreachable"/>, for the owners in the other ring while the members change.</summary>
    /// <param name="needed">How many of them must acknowledge.</param>
    /// <param name="owners">The number of these owners.</param>
    /// <param name="reachableOwners">The owners that are reachable.</param>
    /// <param name="others">The reachable fallback nodes.</param>
    /// <param name="isStrict">Only owners count.</param>
    /// <param name="missing">The names of the owners that are not reachable.</param>
    public static KvError UnreachableDuringChange(
        int needed, int owners, int reachableOwners, int others, bool isStrict, IReadOnlyList<string> missing) => NotSent(
        $"The cluster's members are changing, so {needed} of the key's {owners} owners in the other ring must also be reachable"
            + (isStrict ? "" : " or have a fallback node")
            + $". Now {reachableOwners} owners{(isStrict ? "" : $" and {others} fallback nodes")} are.",
        needed,
        Math.Min(reachableOwners + others, needed),
        missing);

    private static KvError NotSent(string required, int needed, int got, IReadOnlyList<string> missing) => new(
        KvErrorCode.NotEnoughReplicas,
        missing.Count == 0
            ? $"{required} The cluster has too few members for this quorum. Nothing was sent. Add nodes, or use a smaller quorum."
            : $"{required} Unreachable: {string.Join(", ", missing)}. Nothing was sent. Try again when they are back, "
                + "or use a smaller quorum.",
        KvOutcome.NotAttempted,
        Retryable: true,
        needed,
        got,
        missing);

    private static string Text(QuorumObstacle obstacle, TimeSpan timeout) => obstacle switch
    {
        QuorumObstacle.OlderRing => "a node has not received the cluster's new ring yet",
        QuorumObstacle.Silent => $"the other owners did not respond within {timeout.TotalMilliseconds:0} ms",
        _ => "the other owners refused it",
    };

    private static string MissingText(QuorumFacts facts)
    {
        string why = facts.Obstacle switch
        {
            QuorumObstacle.OlderRing => "Not reached, because a node has not received the cluster's new ring yet",
            QuorumObstacle.Silent => $"No response within {facts.Timeout.TotalMilliseconds:0} ms",
            _ => "Refused",
        };
        return $"{why}: {string.Join(", ", facts.Missing)}.";
    }

    internal static KvError UnreachableInDatacenter(int needed, int reachable, IReadOnlyList<string> missing) => new(
        KvErrorCode.NotEnoughReplicas,
        $"The write needs {needed} nodes in the datacenter of {string.Join(", ", missing)}, but only {reachable} can take it. "
            + "Nothing was written. Retry when these owners are back, or choose another W.",
        Retryable: true,
        Needed: needed,
        Got: reachable,
        Nodes: missing);
}
