namespace AkkaKv.Api;

/// <summary>The errors of requests to strong buckets.</summary>
internal static class StrongErrors
{
    public static KvError NotStrong(string bucket) => new(
        KvErrorCode.InvalidBucket, $"The bucket must be strong, such as \"{StrongNames.Prefix}tickets\"; found \"{bucket}\".");

    public static KvError StepCount(int found) => Invalid($"A request must have 1 to {StrongRequest.StepsMax} steps; found {found}.");

    public static KvError OtherTag(int step) => Invalid($"Step {step} is about another register than the first.");

    public static KvError NotWhole() =>
        new(KvErrorCode.UpdateFailed, "A decrement needs a key whose whole value is a counter or a whole number. Nothing was changed.");

    public static KvError AcquireAlone() => Invalid("An acquire must be the only step, and takes no id: its owner identifies it.");

    public static KvError Field(int step, string name) =>
        Invalid($"{name} of step {step} is out of range, or does not apply to its kind. See docs/concepts/strong.md.");

    public static KvError Id() => Invalid($"An id must have 1 to {StrongRequest.NameCharsMax} visible ASCII characters.");

    public static KvError Owner(int step) =>
        Invalid($"Step {step} must have an owner of 1 to {StrongRequest.NameCharsMax} visible ASCII characters.");

    public static KvError Lease(TimeSpan found) => Invalid($"A lease must be from 1 ms to 1 h; found {found.TotalMilliseconds} ms.");

    public static KvError Wait() =>
        Invalid($"An inspect that waits must be the only step, and wait at most {StrongStep.WaiterLeaseMax.TotalSeconds:0} s.");

    public static KvError IdReused() => Invalid("This id belongs to a request with other steps. Nothing was changed. Use a new id.");

    public static KvError RefusedBefore() =>
        new(KvErrorCode.UpdateFailed, "The request with this id was refused, and changed nothing. Use a new id to try it again.");

    public static KvError Quorum() => new(
        KvErrorCode.InvalidQuorum, "A strong bucket always uses a majority of the key's owners. Leave out N, R, W and a sloppy quorum.");

    public static KvError TooLarge(int bytesMax, int keysMax) => new(
        KvErrorCode.ValueTooLarge,
        $"The keys and locks with one tag may be {keysMax}, with {bytesMax} bytes together. Nothing was changed. Use more tags.");

    public static KvError Full(string max) => new(
        KvErrorCode.ValueTooLarge,
        $"The keys with one tag may have {max} together; a key is two entries, and an element one. "
            + "Nothing was changed. Use more tags.");

    public static KvError TooManyKeys(int max) =>
        new(KvErrorCode.CollectionTooLarge, $"The tag has more than {max} keys, so a request that lists them must have no other step.");

    public static KvError ResultTooLarge(int max) =>
        new(KvErrorCode.ValueTooLarge, $"The results would exceed {max} bytes. Nothing was changed. Read less in one request.");

    public static KvError TooManyIds(int bytesMax) => new(
        KvErrorCode.Busy,
        $"The ids and results of the key's requests in the last minute exceed {bytesMax} bytes. Nothing was changed. Retry later.",
        Retryable: true);

    public static KvError CannotVote(string node) =>
        NodeErrors.NotServing(node, $"{node} cannot read or write its copy of the key. 'akkakv status' shows the state of its disk.");

    public static KvError Unreadable(string node) => new(
        KvErrorCode.DataCorrupt, $"{node} cannot decode the key. A newer release may have written it: run the same one on all nodes.");

    public static KvError NoMajority(bool mayAppear, IReadOnlyList<string> missing) => new(
        KvErrorCode.QuorumNotReached,
        "No majority of the key's owners agreed in time. "
        + (missing.Count == 0 ? "" : $"No vote came from {string.Join(", ", missing)}: check that they run and have caught up. ")
        + (mayAppear ? "The write may still take effect. Repeat it with the same id or condition." : "Nothing was changed. Retry."),
        mayAppear ? KvOutcome.Indeterminate : KvOutcome.NotAttempted,
        Retryable: true,
        Nodes: missing);

    public static KvError Condition() => Invalid("With an id or a context, the condition must name one version, and the same one.");

    public static KvError Contended() => new(
        KvErrorCode.Busy, "Other clients changed the key after each check of the condition. Nothing was changed. Retry.", Retryable: true);

    public static KvError Conflicts(int attempts) => new(
        KvErrorCode.PreconditionFailed,
        $"Other clients changed a key of the transaction during each of its {attempts} attempts. Nothing was written. Make the "
        + "function shorter, or raise BucketOptions.AttemptsMax.");

    public static KvError TooManyKeysInTransaction() =>
        Invalid($"A transaction must read or write at most {StrongRequest.StepsMax} keys. Nothing was written.");

    public static KvError ResultDropped() => new(
        KvErrorCode.Busy,
        "The request has run, but the node has no memory for its results (Limits:ResponseBytesInFlightMax). Read the keys.",
        KvOutcome.Indeterminate);

    public static KvError LockTaken(string name, StepResult found) => new(
        KvErrorCode.PreconditionFailed,
        $"The lock '{name}' is {(found.Holder is null ? "reserved for a waiter" : $"held by {found.Holder}")}. "
        + $"Waiters ahead: {found.Waiters}.");

    public static KvError LockUnanswered(TimeSpan time) => new(
        KvErrorCode.QuorumNotReached,
        $"No node decided on the lock in {time.TotalMilliseconds:0} ms, a quarter of its lease. Check the nodes, or use a longer lease.",
        KvOutcome.Indeterminate,
        Retryable: true);

    private static KvError Invalid(string detail) => new(KvErrorCode.InvalidUpdate, detail);
}
