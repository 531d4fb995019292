namespace AkkaKv.Api;

/// <summary>
/// Errors of invalid requests. Nodes exchange only the facts, and the texts are made here.
/// </summary>
internal static class RequestErrors
{
    // Clients recognize it, also from nodes of other releases.
    /// <summary>The bucket's name is empty or too long.</summary>
    public static KvError BucketLength(int found) => new(
        KvErrorCode.InvalidBucket, $"A bucket's name must have 1 to {EntryKey.BucketCharsMax} characters; found {found}.");

    /// <summary>The bucket's name has a character that is not allowed.</summary>
    public static KvError BucketCharacter(char found) => Bucket($"found U+{(int)found:X4}");

    /// <summary>The bucket's name starts with a dot.</summary>
    public static KvError BucketStart() => Bucket("found a dot at its start");

    /// <summary>The key is too long, or it is an empty one of a strong bucket.</summary>
    public static KvError KeyLength(int found, int max) => new(KvErrorCode.InvalidKey, found == 0
        ? $"A key of a strong bucket must have 1 to {max} bytes; found 0."
        : $"A key must have at most {max} bytes (Limits:KeyBytesMax); found {found}.");

    /// <summary>A URL ends before its key.</summary>
    internal static KvError KeyMissing() => new(KvErrorCode.InvalidKey, "The path has no key. For the empty key, add \"?key=\".");

    /// <summary>The value is too large.</summary>
    /// <param name="found">Its bytes; null when reading stopped at the limit.</param>
    /// <param name="max">The limit.</param>
    public static KvError ValueTooLarge(long? found, int max) => new(
        KvErrorCode.ValueTooLarge,
        $"A value must have at most {max} bytes; found {(found is { } bytes ? $"{bytes}" : "more")}. "
        + "Split the value, or raise Limits:ValueBytesMax on every node (at most 128 MiB).");

    /// <summary>The content type is too long or has other than visible ASCII characters.</summary>
    public static KvError ContentType(int found, int max) => new(
        KvErrorCode.InvalidMetadata,
        $"A content type must have 1 to {max} visible ASCII characters or spaces; found {found} characters, not all of them allowed.");

    /// <summary>The value would have expired already.</summary>
    public static KvError Expired(DateTimeOffset found, DateTimeOffset now) => new(
        KvErrorCode.InvalidMetadata,
        $"An expiry must lie in the future; found {found:O}, and this node's clock shows {now:O}. To remove a key, delete it.")
        { Cause = KvErrorCause.Expired };

    /// <summary>The object is larger than the read may load.</summary>
    public static KvError ObjectTooLarge(long found, long max) => new(
        KvErrorCode.ObjectTooLarge,
        $"The key's values have {found} bytes, and this read may load at most {max}. Nothing was read. Raise the limit of the read.")
    {
        ObjectBytes = found,
    };

    /// <summary>The read before a conditional write has found other values than expected.</summary>
    internal static KvError PreconditionFailed(IReadOnlyList<Sibling> found)
    {
        string[] tags = [.. found.Select(static sibling => sibling.Tag)];
        string values = tags.Length == 0 ? "no value" : $"the values with the tags {string.Join(", ", tags)}";
        string detail = $"The condition of the write does not hold: a read found {values}. Nothing was changed. Read the key again.";
        return new KvError(KvErrorCode.PreconditionFailed, detail) { Tags = tags };
    }

    /// <summary>A batch has too many keys; null when reading stopped at the limit.</summary>
    internal static KvError BatchTooLong(int? found) => new(
        KvErrorCode.InvalidCount,
        $"A batch must have at most {Batch.KeysMax} keys; found {(found is { } keys ? $"{keys}" : "more")}. Send several batches.");

    /// <summary>A batch has no memory for the elements that an update reads.</summary>
    internal static KvError UpdateInBatch() =>
        new(KvErrorCode.InvalidUpdate, "A batch cannot contain an update with \"test\" or \"pop\". Send that update by itself.");

    /// <summary>A batch writes a key twice.</summary>
    internal static KvError RepeatedKey(int index) => new(
        KvErrorCode.InvalidKey,
        $"A batch must write each key once, because its writes have no order; the key at index {index} is a repetition. Remove it.");

    /// <summary>An object is larger than a batch over HTTP loads.</summary>
    internal static KvError TooLargeForBatch(long found, long max) => ObjectTooLarge(found, max) with
    {
        Detail = $"The key's object has {found} bytes, and a batch reads at most {max} for each key. Read this key with GET.",
    };

    /// <summary>The size of a page of keys is out of its range.</summary>
    internal static KvError ListLimit(int found) => new(
        KvErrorCode.InvalidCount, $"The limit of a page must be from 1 to {KeyQuery.LimitMax}; found {found}.");

    /// <summary>A sorted listing has the cursor of an unsorted one.</summary>
    internal static KvError SortedCursor() => new(
        KvErrorCode.InvalidMetadata, "A sorted listing has no Cursor. Continue it with KeyQuery.After, which narrows the range.");

    /// <summary>N is out of its range.</summary>
    public static KvError ReplicaCount(int found, int max) => Quorum($"N must be from 1 to {max}; found {found}.");

    internal static KvError EachForReads() => Quorum("R must be a number or local; found each.");

    internal static KvError LocalWithOwnN() =>
        Quorum("local and each count the cluster's replicas. Remove N from the request or its bucket.");

    /// <summary>N is larger than the cluster.</summary>
    public static KvError ReplicasPastMembers(int found, int members) => Quorum(
        $"N must be at most the number of members, {members}; found {found}. Request fewer replicas, or add members.");

    /// <summary>R or W is out of its range.</summary>
    /// <param name="name">"R" or "W".</param>
    /// <param name="found">Its value.</param>
    /// <param name="n">The replicas of the request.</param>
    public static KvError QuorumSize(string name, int found, int n) => Quorum($"{name} must be from 1 to N = {n}; found {found}.");

    /// <summary>The timeout is out of its range.</summary>
    public static KvError Timeout(TimeSpan found, TimeSpan max) => new(
        KvErrorCode.InvalidTimeout,
        $"A timeout must be more than 0 and at most {max.TotalSeconds:0} seconds; found {found.TotalSeconds:0.###} seconds.");

    /// <summary>The text is not a context token.</summary>
    /// <param name="source">Its source: a header or a message.</param>
    /// <param name="found">The text or its fault, as a part of a sentence.</param>
    public static KvError UnreadableContext(string source, string found) => new(
        KvErrorCode.InvalidContext,
        $"{source} must contain one context from an earlier response (base64url); found {found}. {ReadAgain}");

    /// <summary>More or fewer ids than a call may request.</summary>
    public static KvError IdCount(int found) => new(
        KvErrorCode.InvalidCount, $"A call must request 1 to {IIdService.CountMax} ids; found {found}.");

    /// <summary>A negative number is not a Snowflake id.</summary>
    public static KvError NegativeId(long found) => new(
        KvErrorCode.InvalidCount, $"A Snowflake id must be 0 or more; found {found}.");

    /// <summary>A change of the members was refused. The reason is a whole sentence.</summary>
    public static KvError ChangeRefused(string reason) => new(KvErrorCode.ChangeRefused, reason);

    /// <summary>The text is not a kind of change.</summary>
    public static KvError UnknownChangeKind(string found) => ChangeRefused(
        $"The kind of a change must be one of {string.Join(", ", EnumText.All<ChangeKind>())}; found \"{found}\". Correct it.");

    private const string ReadAgain = "Read the key again and use the context of that response.";

    private static KvError Bucket(string found) => new(
        KvErrorCode.InvalidBucket,
        $"A bucket's name must consist of a-z A-Z 0-9 . _ - and must not start with a dot; {found}. Keys may have any bytes.");

    private static KvError Quorum(string detail) => new(KvErrorCode.InvalidQuorum, detail);
}
