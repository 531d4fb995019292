using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Runs;

/// <summary>What a read returns from this node's copy of a large value. It counts only if a majority has that version.</summary>
/// <param name="Ballot">That of the copy; 0 without an ordered write.</param>
internal sealed record OwnAnswer(KvResult<OperationResult> Result, ulong Ballot);

/// <summary>Reads the keys of this event loop without a message, and without a wait for the disk. One instance serves one handler.</summary>
internal struct OwnCopies(LoopPartitions partitions, long epoch)
{
    // Once the commands of a handler have gone through so many bytes, the further ones are left to their primaries.
    private long _workBytes;

    public KeyCopy Read(IActorContext context, CopyQuery query)
    {
        (StoreKey key, IStoreReader store) = (query.Key, context.Store);
        if (partitions.Of(key) is not ({ } sequencer, { } acceptor) || acceptor.TermOfCopy(key, epoch) is not ( > 0 and var term))
            return default;
        store.NoteUse(key);
        ulong? version = store.VersionOf(key);
        ReadOnlyMemory<byte> stored = default;
        if ((query.WithObject || version is null) && store.TryRead(key, out stored) && version is null)
            version = ObjectHead.TryDecode(stored, out ObjectHead head) ? VersionHash.Of(head) : null;
        if (version is not { } known)
            return default;
        bool leads = sequencer.Confirms(key, term) && !partitions.IsReserved(key);
        bool isLarge = known != VersionHash.Absent && (stored.IsEmpty || ObjectHead.NeedsPages(stored));
        return new KeyCopy((uint)term, leads, known, query.WithObject ? stored : default)
        {
            Answer = isLarge && query.Read is { } read && _workBytes < CommandRun.WorkBytesMax && sequencer.View.IsKnown
                ? TryAnswer(context, sequencer.View, key, read, known)
                : null,
        };
    }

    private OwnAnswer? TryAnswer(IActorContext context, PartitionView view, StoreKey key, CommandOperation read, ulong version)
    {
        if (read.RefusalForSizeIn(context.Store, key) is { } tooLarge)
            return new OwnAnswer(tooLarge, Ballot: 0);
        (OwnAnswer? answer, long workBytes) = (null, 0);
        try
        {
            PageStore.Of(context).Cold.RunUnlessCold(() =>
            {
                if (view.Acceptor.ReadDurable(context, key) is not { Intent.IsEmpty: true } set || VersionHash.Of(set) != version)
                    return;
                long now = context.ClusterNow.ToUnixTimeMilliseconds();
                CommandRun run = view.Loop.Commands ??= new(found: null, now, view.Limits.ValueBytesMax, context.Random);
                OperationBatch.Restart(run, view, key, read, set, now).ReadBytesMax = CommandOperation.ReadBytesMax;
                run.Run(read);
                (answer, workBytes) = (new OwnAnswer(read.Bounded(run.ResultOf(0, OperationResult.Nothing)), set.Ballot), run.WorkBytes);
            });
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
        }

        _workBytes += workBytes;
        return answer;
    }
}
