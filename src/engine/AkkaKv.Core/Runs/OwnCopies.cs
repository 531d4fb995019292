using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Runs;

/// <summary>Reads the keys of this event loop without a message, and without a wait for the disk.</summary>
internal static class OwnCopies
{
    public static KeyCopy Read(IActorContext context, LoopPartitions partitions, CopyQuery query, long epoch)
    {
        (StoreKey key, IStoreReader store) = (query.Key, context.Store);
        if (partitions.Of(key) is not ({ } sequencer, { } acceptor) || acceptor.TermOfCopy(key, epoch) is not ( > 0 and var term))
            return default;
        store.NoteUse(key);
        ulong? version = store.VersionOf(key);
        ReadOnlyMemory<byte> stored = default;
        if ((query.WithObject || version is null) && store.TryRead(key, out stored) && version is null)
            version = ObjectHead.TryDecode(stored, out ObjectHead head) ? VersionHash.Of(head) : null;
        bool leads = sequencer.Confirms(key, term) && !partitions.IsReserved(key);
        return version is { } known ? new KeyCopy((uint)term, leads, known, query.WithObject ? stored : default) : default;
    }
}
