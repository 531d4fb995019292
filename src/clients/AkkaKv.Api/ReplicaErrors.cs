namespace AkkaKv.Api;

/// <summary>Errors of writes that the first replica refused.</summary>
internal static class ReplicaErrors
{
    /// <summary>The replica has reached its limit of concurrent writes.</summary>
    public static KvError Busy(string node) => new(
        KvErrorCode.Busy,
        $"Node {node} has reached its limit of concurrent writes. Nothing was stored. Try again in a moment.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>The same as <see cref="Busy"/>, but a later write of the key may include this one.</summary>
    public static KvError BusyAndUnsure(string node) => new(
        KvErrorCode.Busy,
        $"Node {node} is busy or nearly full, and it refused this write. A later write of the same key may include it, "
            + "so it may still appear. Read the key before you write it again.",
        KvOutcome.Indeterminate,
        Nodes: [node]);

    /// <summary>The store is read-only.</summary>
    public static KvError ReadOnly(string node) => new(
        KvErrorCode.StoreReadOnly,
        $"The store of node {node} takes no writes. Nothing was stored. Ask another node. GET /ready on {node} shows the reason.",
        Retryable: true,
        Nodes: [node]);

    /// <summary>The replica's disk has no space for the write. Another owner may have some, so the write may be retried there.</summary>
    public static KvError DiskNearlyFull(string node) => InsufficientStorage([node]) with { Retryable = true };

    /// <summary>The disks of too many owners have no space for the write.</summary>
    /// <param name="full">The nodes that are known to have no space.</param>
    public static KvError InsufficientStorage(IReadOnlyList<string> full) => new(
        KvErrorCode.InsufficientStorage,
        $"The disk or the memory is nearly full, at least on {string.Join(", ", full)}, and too few other nodes can take the write. "
            + "Nothing was stored. Reads and deletes still work. Free space or add nodes: the nodes then accept writes again by "
            + "themselves. GET /ready on a node shows which space it lacks, and what fills it.",
        Nodes: full);

    /// <summary>Begins such a refusal with what fills one node.</summary>
    internal static KvError WithShortage(KvError refusal, string node, string shortage) =>
        refusal with { Detail = $"{node} is short of space: {shortage}. {refusal.Detail}" };

    /// <summary>The disk failed while the write was being made durable.</summary>
    public static KvError DiskFailed(string node) => new(
        KvErrorCode.StoreReadOnly,
        $"The disk of node {node} failed during the write. The write may appear after a restart. Ask another node. GET /ready on {node} "
            + "shows the reason.",
        KvOutcome.Indeterminate,
        Nodes: [node]);

    /// <summary>The replica's record of the key is damaged, and no other owner accepted the write.</summary>
    public static KvError Damaged(string node) => new(
        KvErrorCode.DataCorrupt,
        $"Node {node} has a damaged record of this key, and no other owner accepted the write. Nothing was stored. The node "
            + "replaces the record when all other owners of the key respond. 'akkakv status' shows which ones do.",
        Nodes: [node]);

    /// <summary>The key has reached its limit of concurrent values.</summary>
    public static KvError TooManySiblings(int found) => new(
        KvErrorCode.TooManySiblings,
        $"The key has {found} concurrent values, and their number or size has reached the limit. Nothing was stored. "
            + "Read the key, merge the values, and write the result with the context of that read.");

    /// <summary>The key's version vector has no space for another writer.</summary>
    public static KvError TooManyWriters(string node, int max) => new(
        KvErrorCode.TooManyWriters,
        $"The key's version vector has reached its limit of {max} writers, and a write at node {node} would add another. "
            + "Nothing was stored. Delete the key and write it again after its tombstone was removed, or use another key.",
        Nodes: [node]);

    /// <summary>The context contains writes that the replica never made.</summary>
    public static KvError ContextAhead(string node) => new(
        KvErrorCode.InvalidContext,
        $"The context contains writes that node {node} never made. It comes from another cluster, or from the time before this node's "
            + "data was restored. Read the key again and use the new context.");

    /// <summary>The token of a context has an impossible length.</summary>
    public static KvError ContextLength(int found, int min) => new(
        KvErrorCode.InvalidContext,
        $"A context must have {min} to {CausalContext.TokenBytesMax} bytes; found {found}. "
            + "Send the context of your last read of this key, unchanged.");

    /// <summary>The token of a structured write was sent with a put or a delete.</summary>
    public static KvError ContextOfUpdate() => new(
        KvErrorCode.InvalidContext,
        "The context comes from a write of a structured value, and serves only updates: it may cover changes that you have not read. "
            + "Read the key and send that context.");

    /// <summary>The token of a context was not issued for this key.</summary>
    public static KvError ForeignContext() => new(
        KvErrorCode.InvalidContext,
        "The context was changed, or it belongs to another key or another cluster. Read the key again and send the new context, "
            + "unchanged.");

    /// <summary>It has the code of a failed condition, so that a client's loop of read and write starts again by itself.</summary>
    public static KvError OutdatedContext() => new(
        KvErrorCode.PreconditionFailed,
        "The context is from before this cluster had its own secret, so nothing was written. Read the key again and send the new context.");

    public static KvError SecretUnknown() => new(
        KvErrorCode.NotReady,
        "This node has not learned the secret of this context yet, so nothing was written. Retry, or read the key again at this node.",
        Retryable: true);
}
