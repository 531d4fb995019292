using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping;

/// <summary>A key that is dead on this node: all its values are deleted or expired.</summary>
/// <param name="Version">Hash of the encoded object. Equal objects have equal bytes.</param>
public readonly record struct DeadKey(StoreKey Key, ulong Version);

/// <summary>A member's answer about a dead key.</summary>
public enum ReapVerdict : byte
{
    /// <summary>It holds the same object, or is not an owner and holds none.</summary>
    Agreed = 0,

    /// <summary>It holds another object, or is an owner and holds none yet.</summary>
    Differs = 1,

    /// <summary>It holds a hint of the key.</summary>
    Hinted = 2,

    /// <summary>The key has not been expired for long enough by that member's clock.</summary>
    StillAlive = 3,

    /// <summary>It can't decide: it does not reach every member, the members are changing, or it is busy.</summary>
    Unsure = 4,
}

/// <summary>
/// Asks a member whether some keys of the partition are dead there too. Answered by <see cref="ReapCheckResponse"/>.
/// </summary>
/// <param name="Keys">At most 1,024.</param>
public sealed record ReapCheckRequest(ulong Round, IReadOnlyList<DeadKey> Keys, Address ReplyTo) : Message
{
    public const int KeysMax = 1024;
}

/// <param name="Verdicts">One for each key of the request, in its order.</param>
/// <param name="View">
/// Changes whenever the member restarts, adopts another ring, or changes its opinion of which members are reachable. Equal
/// views mean that it considered all members reachable in between.
/// </param>
public sealed record ReapCheckResponse(ulong Round, NodeId Member, ulong View, IReadOnlyList<ReapVerdict> Verdicts) : Message;

/// <summary>
/// Tells a member to remove a key if it still holds that version. Not answered: a member that misses it keeps the
/// tombstone.
/// </summary>
public sealed record ReapForget(DeadKey Key) : Message;

/// <summary>Whether the node's store needs the space of its dead keys, so that <see cref="ReapOptions.ShortGrace"/> applies.</summary>
public sealed record SpaceChanged(bool IsShort) : Message;

/// <summary>Requests the reaping status of one partition. Answered by <see cref="ReapStatusResponse"/>.</summary>
public sealed record ReapStatusRequest(Address ReplyTo) : Message;

/// <param name="Dead">Dead keys that the last sweep found; 0 when another node sweeps the partition.</param>
/// <param name="Waiting">Why they were not removed, most frequent reason first.</param>
public sealed record ReapStatusResponse(int Partition, int Dead, IReadOnlyList<ReapWait> Waiting) : Message;

/// <summary>A reason why dead keys are not removed yet.</summary>
/// <param name="Reason">A short text for display.</param>
public sealed record ReapWait(string Reason, int Keys);

/// <summary>
/// Whether reaping is allowed: no membership change is in progress. During a change, a node that is being filled or cleared
/// may still hold an older value of a key.
/// </summary>
public sealed record ReapingAllowed(bool IsAllowed) : Message;
