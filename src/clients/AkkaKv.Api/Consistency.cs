namespace AkkaKv.Api;

/// <summary>Which nodes may count towards a quorum.</summary>
public enum QuorumMode
{
    /// <summary>The key's owners, and in place of an unreachable owner the next healthy node of the ring. The default.</summary>
    Sloppy = 0,

    /// <summary>Only the key's owners.</summary>
    Strict = 1,

    /// <summary>
    /// As <see cref="Strict"/>, but a read takes a majority whatever R is, and returns a committed state, as the event of a history does.
    /// No later such read or event has an older one. It cannot be <see cref="RequestOptions.WithoutValues"/>.
    /// </summary>
    Committed = 2,
}

/// <summary>How a write to an ordinary bucket relates to the other writes of its key. See docs/concepts/guarantees.md.</summary>
/// <remarks>
/// An ordered write needs a majority of the key's owners. In the buckets of Redis and memcached every write is ordered: one with a context
/// is <see cref="IfUnchanged"/>, and one without is a SET or a DEL.
/// </remarks>
public enum WriteOrder
{
    /// <summary>It replaces the values that its context covers, and keeps all others as siblings. The default.</summary>
    Concurrent = 0,

    /// <summary>It takes its turn at the key's leader, and replaces all values. It needs no context.</summary>
    /// <remarks>Without a majority, or with its own N, it still succeeds. A concurrent write is then its sibling.</remarks>
    Replace = 1,

    /// <summary>
    /// As <see cref="Replace"/>, if the key is as the read of its context has found it; without a context, if the key has no value.
    /// Otherwise the error is <see cref="KvErrorCode.PreconditionFailed"/>: read again. A change of the leader can cause that too.
    /// Without a majority it is refused.
    /// </summary>
    IfUnchanged = 2,
}

/// <summary>How many replicas a request involves. For null the bucket's default applies, then the cluster's.</summary>
/// <param name="N">Replicas of the key, 1 to 15.</param>
/// <param name="R">Replies a read waits for: 1 to N, or <see cref="Quorums.Local"/>. A write does not wait for them.</param>
/// <param name="W">Acknowledgements a write waits for: 1 to N, or one of <see cref="Quorums"/>. Ignored by reads.</param>
/// <param name="Mode">The nodes that count towards the quorum.</param>
/// <param name="Timeout">The request's timeout, more than zero and at most one minute.</param>
public sealed record RequestOptions(int? N = null, int? R = null, int? W = null, QuorumMode? Mode = null, TimeSpan? Timeout = null)
{
    /// <summary>
    /// The largest object that a read may load into memory, all concurrent values of the key included; 0 for any. A larger one is not
    /// loaded: the error is <see cref="KvErrorCode.ObjectTooLarge"/> and names its size. Ignored by writes.
    /// </summary>
    public long ObjectBytesMax { get; init; }

    /// <summary>
    /// Reads everything about the key except its values, which no replica sends: each <see cref="Sibling.Value"/> is empty, and
    /// <see cref="Sibling.ValueBytes"/> is its size. Writes ignore this.
    /// </summary>
    public bool WithoutValues { get; init; }

    /// <summary>For a request in the node's process that no write follows: its result needs no context, which saves sealing one.</summary>
    public bool WithoutContext { get; init; }

    /// <summary>Whether a put or a delete is ordered. Reads and strong buckets ignore this.</summary>
    public WriteOrder Order { get; init; }

    /// <summary>
    /// A read returns this part of the key's structured value in <see cref="EntrySnapshot.Part"/>. That value's sibling has no
    /// bytes then, and <see cref="ObjectBytesMax"/> does not count them. Plain values are read as usual. Writes ignore this.
    /// </summary>
    public PartQuery? Part { get; init; }

    /// <summary>The value of an unordered put ranks below a concurrent ordered write.</summary>
    internal bool Yields { get; init; }

    /// <summary>The write runs at any owner and keeps siblings, whatever its bucket and its <see cref="Order"/> are.</summary>
    internal bool KeepsSiblings { get; init; }

    /// <summary>A read leaves out the JSON of a structured value, and sets <see cref="Sibling.Entries"/>.</summary>
    internal bool ForCommands { get; init; }

    /// <summary>It serves a command of Redis or memcached, so the bucket's <see cref="WithoutMajority"/> applies.</summary>
    internal bool IsCommand { get; init; }

    /// <summary>It serves the history of a bucket: a read says what its replicas hold, and a barrier always needs a majority.</summary>
    internal bool IsForHistory { get; init; }

    /// <summary>A read keeps its key no longer in a cache.</summary>
    internal bool WithoutUse { get; init; }

    /// <summary>The id of a Redis connection that must recognize the events of its own writes; 0 for none.</summary>
    internal long Connection { get; init; }

    /// <summary>All defaults.</summary>
    public static RequestOptions Default { get; } = new();

    /// <summary>The named level "one": R = W = 1.</summary>
    public static RequestOptions One { get; } = new(R: 1, W: 1);

    /// <summary>R and W are <see cref="Quorums.Local"/>, so a request waits for no other datacenter.</summary>
    public static RequestOptions Local { get; } = new(R: Quorums.Local, W: Quorums.Local);
}

/// <summary>The result of a quorum. Every response contains it.</summary>
/// <param name="N">Replicas of the key.</param>
/// <param name="Needed">Replies that were needed (R or W).</param>
/// <param name="Got">Replies that had arrived when the response was sent.</param>
/// <param name="Overlapping">True when R + W &gt; N, so that each read quorum meets each write quorum.</param>
/// <param name="Coordinator">The node that coordinated the request.</param>
public sealed record QuorumReport(int N, int Needed, int Got, bool Overlapping, string Coordinator);
