using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping;

/// <summary>A key that is dead on this node: all its values are deleted or expired.</summary>
/// <param name="Version">Its <see cref="IndexState.Version"/>.</param>
public readonly record struct DeadKey(StoreKey Key, ulong Version);

/// <summary>A member's answer about a dead key.</summary>
public enum ReapVerdict : byte
{
    /// <summary>It holds the same object, or none.</summary>
    Agreed = 0,

    /// <summary>It holds another object.</summary>
    Differs = 1,

    /// <summary>It holds a hint of the key.</summary>
    Hinted = 2,

    /// <summary>The key has not been dead for long enough at that member.</summary>
    StillAlive = 3,

    /// <summary>It can't decide: it does not reach every member, the members are changing, or it is busy.</summary>
    Unsure = 4,
}

/// <summary>Asks a member whether it has held only these versions for a grace. Answered by a <see cref="ReapCheckResponse"/>.</summary>
/// <param name="Keys">Of one partition; at most 1,024.</param>
/// <param name="Floor">The highest round of the registers among them; 0 for none.</param>
/// <param name="Epoch">Of the ring whose members are asked.</param>
public sealed record DeadKeysRequest(ulong Round, IReadOnlyList<DeadKey> Keys, TimeSpan Grace, ulong Floor, long Epoch, Address ReplyTo)
    : Message
{
    public const int KeysMax = 1024;
}

/// <summary>All members have agreed to remove these versions. A member that misses it asks about them in a sweep of its own.</summary>
public sealed record DeadKeysAgreed(IReadOnlyList<DeadKey> Keys) : Message;

/// <param name="Verdicts">One for each key of the request, in its order.</param>
public sealed record ReapCheckResponse(ulong Round, NodeId Member, IReadOnlyList<ReapVerdict> Verdicts) : Message;

/// <summary>Whether the node's store needs the space of its dead keys, so that <see cref="ReapOptions.ShortGrace"/> applies.</summary>
public sealed record SpaceChanged(bool IsShort) : Message;

/// <summary>Requests the reaping status of one partition. Answered by <see cref="ReapStatusResponse"/>.</summary>
public sealed record ReapStatusRequest(Address ReplyTo) : Message;

/// <param name="Dead">The dead keys; 0 when another owner reports the partition.</param>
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
