namespace AkkaKv.Api;

/// <summary>The failures of transactions on several keys.</summary>
internal static class TransactionErrors
{
    /// <summary>One instance, by which a leader recognizes the requests that have met an intent.</summary>
    public static KvError Unsettled { get; } =
        new(KvErrorCode.Busy, "A transaction is using the key, and did not end in time. Nothing was changed. Retry.", Retryable: true);

    /// <summary>The caller runs the transaction again.</summary>
    public static KvError Conflict { get; } =
        new(KvErrorCode.PreconditionFailed, "The transaction has lost one of its keys to another client. Nothing was changed.");

    /// <summary>The caller runs the transaction again, without sharing its commit.</summary>
    public static KvError MustRunAlone { get; } =
        new(KvErrorCode.UpdateFailed, "The transaction cannot share its commit with others. Nothing was changed.", Retryable: true);

    /// <summary>The same, and it then goes through its collections in pieces.</summary>
    /// <remarks>It is not retryable, because each other owner of a strong key would refuse the same step.</remarks>
    public static KvError NeedsPieces { get; } =
        new(KvErrorCode.UpdateFailed, "The command cannot go through this collection in one step. Nothing was changed.")
            { Cause = KvErrorCause.NeedsPieces };

    public static KvError TooManyWrites(long bytesMax) =>
        new(KvErrorCode.ValueTooLarge, $"the writes of a transaction must have at most {bytesMax} bytes. Nothing was changed.");

    public static KvError Contended() =>
        new(KvErrorCode.QuorumNotReached, "Other clients kept changing the keys. Nothing was changed.", Retryable: true);

    public static KvError Undecided() => new(
        KvErrorCode.QuorumNotReached,
        "The commit of the transaction was not confirmed. It takes effect on all its keys or on none. Read one of them before you retry.",
        KvOutcome.Indeterminate,
        Retryable: true);

    public static KvError TooManyHolds(string node, int holdsMax) => new(
        KvErrorCode.Busy,
        $"Large transactions hold {holdsMax} keys on an event loop of {node}, which is all that its memory allows. Nothing was changed. "
            + "Retry when the others have ended, or split this one.",
        Retryable: true);

    public static KvError TooLarge(long bytesMax) => new(
        KvErrorCode.ValueTooLarge,
        $"The changes or the replies of a transaction must have at most {bytesMax} bytes for one key. Nothing was changed.");

    public static KvError Refused(string reason) =>
        new(KvErrorCode.ValueTooLarge, $"A key has refused a change of the transaction, so nothing was changed: {reason}");

    public static KvError Unreadable() =>
        new(KvErrorCode.DataCorrupt, "A record or a message of a transaction has an unknown format. Run the same release on all nodes.");
}
