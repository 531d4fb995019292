namespace AkkaKv.Api;

/// <summary>The failures of ordered writes.</summary>
internal static class OrderErrors
{
    /// <summary>Null unless the order is undefined.</summary>
    public static KvError? RefusalOf(RequestOptions? options) => options?.Order is < WriteOrder.Concurrent or > WriteOrder.IfUnchanged
        ? new KvError(
            KvErrorCode.InvalidQuorum,
            $"The order of a write must be one of {string.Join(", ", EnumText.All<WriteOrder>())}; found {options?.Order}.")
        : null;

    public static KvError NoMajority() => new(
        KvErrorCode.NotEnoughReplicas,
        "Too few owners of the key can vote, so this request cannot be ordered. Nothing was changed. Retry when they are back.",
        Retryable: true);

    public static KvError NotMerged() => new(
        KvErrorCode.QuorumNotReached,
        "The owners have the write, but the key's leader did not confirm it in time. A command may not see it yet. Read the key before "
        + "you write again.",
        KvOutcome.Indeterminate,
        Retryable: true);

    public static KvError OtherN(int n) => new(
        KvErrorCode.InvalidQuorum,
        $"This write must be ordered, so its N must be that of its bucket; found {n}. Nothing was changed. Leave N out.");

    public static KvError MoreThanVoters(int w, int voters) => new(
        KvErrorCode.InvalidQuorum,
        $"This write must be ordered, and only {voters} owners vote. So W must be at most {voters}; found {w}. Nothing was changed.",
        Needed: w,
        Got: voters);

    /// <param name="missing">The founders that this node does not reach.</param>
    public static KvError NotFounded(IReadOnlyList<string> missing) => new(
        KvErrorCode.NotReady,
        "This request needs an order, and the cluster has none until all its founders have met. Nothing was changed. "
            + (missing.Count == 0
                ? "They are meeting now. Retry in a moment."
                : $"Start {string.Join(", ", missing)}, or give up a lost founder with 'akkakv cluster refound'."),
        Retryable: true,
        Nodes: missing);

    public static KvError ReadUnconfirmed() => new(
        KvErrorCode.QuorumNotReached,
        "No majority of the key's owners confirmed the value, so it could be outdated. Retry.",
        Retryable: true);

    public static KvError NotBegun() => new(
        KvErrorCode.QuorumNotReached,
        "No leader of the key began the write in time. Nothing was changed. Retry.",
        Retryable: true);

    public static KvError NotConfirmed(string leader) => new(
        KvErrorCode.QuorumNotReached,
        $"The key's leader {leader} did not confirm that enough owners have the write. It may still take effect. Read the key before "
        + "you write again.",
        KvOutcome.Indeterminate,
        Retryable: true,
        Nodes: [leader]);

    public static KvError Contended(int attempts) => new(
        KvErrorCode.Busy,
        $"The condition held {attempts} times, but each time another write of the key came first. Nothing was changed. Retry.",
        Retryable: true);

    public static KvError Changed() =>
        new(KvErrorCode.PreconditionFailed, "The key has changed since it was read. Nothing was written. Read it again.");

    public static KvError FewCopies(int w) => new(
        KvErrorCode.QuorumNotReached,
        $"A majority of the owners has the write, but fewer than W = {w} nodes confirmed it. Read the key before you write again.",
        KvOutcome.Indeterminate,
        Retryable: true);
}
