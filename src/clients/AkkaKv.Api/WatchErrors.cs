namespace AkkaKv.Api;

/// <summary>Errors of watches.</summary>
internal static class WatchErrors
{
    public static KvError Cursor() =>
        new(KvErrorCode.InvalidContext, "The cursor must be that of an earlier page or event of a watch. Leave it out to begin now.");

    public static KvError OtherKeys() =>
        new(KvErrorCode.InvalidContext, "The cursor belongs to the watch of another bucket, prefix or key. Leave it out to begin now.");

    public static KvError NoHistory(string? bucket) => new(
        KvErrorCode.InvalidBucket,
        "Values and the existing keys need one bucket with a history. "
        + (bucket is null ? "Name the bucket." : $"Give it one, as with 'akkakv bucket set {bucket} --history 24h'."));

    public static KvError NewerCursor() => new(
        KvErrorCode.NotReady,
        "The cursor is newer than the settings that this node knows. Try again, or ask another node. "
        + "If the cluster was reset to an earlier state, leave the cursor out.",
        Retryable: true);

    public static KvError CommittedWithoutValues() => new(
        KvErrorCode.InvalidQuorum, "A committed read may have to store the values, so it needs them. Read them, or use a strict one.");

    public static KvError TooManyHistories(int most) => NodeErrors.AtLimit($"{most} watchers of buckets with a history");

    public static KvError NoClock(string node) => new(
        KvErrorCode.NotEnoughReplicas,
        $"Node {node} knows too few clocks of the members, so it cannot tell which values have expired. Try again, or ask another.",
        Retryable: true);

    public static KvError NoLogs(IReadOnlyList<string> missing) => new(
        KvErrorCode.NotEnoughReplicas,
        $"The watch cannot begin, because too many members do not respond: {string.Join(", ", missing)}. Try again.",
        Retryable: true,
        Nodes: missing);

    public static KvError Wait(TimeSpan found) => new(
        KvErrorCode.InvalidTimeout,
        $"The wait must be 0 to {WatchQuery.WaitMax.TotalSeconds} seconds; found {found.TotalSeconds} seconds.");
}
