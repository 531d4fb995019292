using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Runs;

/// <summary>Reads the keys of this event loop without a message, and without a wait for the disk.</summary>
/// <remarks>One instance serves one handler.</remarks>
internal struct OwnCopies(LoopPartitions partitions, long epoch)
{
    // A command without an answer may have gone far before it met a cold page.
    private const int AbandonedWorkBytes = CommandRun.WorkBytesMax / 4;

    // Once the commands of a handler have gone through so many bytes, the further ones are left to their primaries.
    private long _workBytes;

    public KeyCopy Read(IActorContext context, CopyQuery query)
    {
        (StoreKey key, IStoreReader store) = (query.Key, context.Store);
        if (partitions.Of(key) is not ({ } sequencer, { } acceptor) || acceptor.TermOfCopy(key, epoch) is not ( > 0 and var term))
            return default;
        ulong? version = store.VersionOf(key);
        ReadOnlyMemory<byte> stored = default;
        if ((query.WithObject || version is null) && store.TryRead(key, out stored) && version is null)
            version = ObjectHead.TryDecode(stored, out ObjectHead head) ? VersionHash.Of(head) : null;
        if (version is not { } known)
            return default;
        bool leads = sequencer.Confirms(key, term) && !partitions.IsReserved(key);
        bool isLarge = known != VersionHash.Absent && (stored.IsEmpty || ObjectHead.NeedsPages(stored));
        OwnAnswer? answer = null;
        if (isLarge && query.Read is { } read && _workBytes < CommandRun.WorkBytesMax)
        {
            answer = OwnAnswer.TryRun(context, sequencer.View, key, read, known);
            _workBytes += answer?.WorkBytes ?? AbandonedWorkBytes;
        }

        return new KeyCopy((uint)term, leads, known, query.WithObject ? stored : default) { Answer = answer };
    }
}
