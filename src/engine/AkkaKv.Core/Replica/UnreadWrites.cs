using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The usual overwrite: the index shows the version from which the sender has made its object, so no record is read.</summary>
internal sealed class UnreadWrites(
    StagedRecords<SiblingSet, ReplicaChange> records, DamagedRecords damaged, PartitionTree tree, ReplicaClearing clearing)
{
    /// <summary>True when the store has all of the key's changes, and its record is not known to be damaged.</summary>
    public bool IsAtRest(StoreKey key) => !records.IsChanging(key) && !damaged.Contains(key);

    public bool Holds(IActorContext context, StoreKey key, ulong version) => IsAtRest(key) && context.Store.VersionOf(key) == version;

    /// <param name="includes">The version of an object without pages that the new one includes.</param>
    public bool TryWrite(IActorContext context, StoreKey key, ulong includes, ReadOnlyMemory<byte> bytes, ReplicaChange change)
    {
        // Near a limit, the store must know what a write frees.
        if (!Holds(context, key, includes) || !context.Store.HasRoomFor(bytes.Length)
            || !SiblingSetCodec.TryDecode(bytes, out SiblingSet decoded) || decoded.Seen.IsEmpty
            || ReplicaDrafts.NamedBy(key, decoded) != 0)
            return false;
        records.Write(context, records.BeginUnread(key, includes, SiblingSet.Empty), decoded, bytes, change);
        return true;
    }

    /// <summary>The store has answered one of the <see cref="UnreadChanges"/>.</summary>
    /// <param name="version">Of its object.</param>
    public void OnWritten(IActorContext context, LoggedChange change, ulong version, StoreOutcome outcome)
    {
        // The tree may have counted the replaced record as damaged meanwhile.
        StoreKey key = change.Key;
        if (outcome == StoreOutcome.Failed || (outcome == StoreOutcome.Done && damaged.Remove(context, key)))
            tree.Forget();
        else if (outcome == StoreOutcome.Done)
            tree.Changed(key, change.Includes, version);
        clearing.NoteUnread(key);
    }
}
