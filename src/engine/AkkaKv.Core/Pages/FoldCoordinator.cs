using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A message of the background work on pages for its replica.</summary>
internal interface IPageNews;

/// <param name="UnusedBytes">About the bytes of the pages that are no longer needed.</param>
internal sealed record FoldEnded(StoreKey Key, bool WasRefused, long UnusedBytes) : Message, IPageNews;

/// <summary>Saves the newest entries of a change list as its next base. Writes continue meanwhile.</summary>
internal sealed class FoldCoordinator(PageStore pages, ChangeList changes, Address replica) : Actor
{
    private readonly ChangeMark _folded = changes.Newest;
    private readonly PageWriter _writer = new(pages, changes.Source)
    {
        FreesSpace = changes.IsDraining || changes.Newest.Tree.Bytes < changes.Base.Tree.Bytes,
    };

    public override void Start(IActorContext context)
    {
        changes.Folding = _folded;
        context.Send(context.Self, new SaveDue());
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is SaveDue || (message is StoreWriteResponse done && _writer.OnWritten(context, done)))
            Continue(context);
    }

    // The steps grow with the changes that have come since, so that the fold keeps up with them.
    private void Continue(IActorContext context)
    {
        bool mayContinue = !_writer.HasFailed && pages.Values.Find(changes.Source.Key)?.ChangeList == changes;
        long behind = changes.Newest.Places - _folded.Places
            + (4 * (changes.Newest.Bytes - _folded.Bytes) / pages.Options.Shape.LeafBytesMax);
        int step = (int)Math.Clamp(behind, pages.Options.StepPages, 16L * pages.Options.StepPages);
        if (mayContinue && _writer.TryBeginStep(context, step, _folded.Tree, _folded.Tree.Index))
            return;
        long unused = _writer.WrittenBytes + changes.Bytes + Math.Max(0, changes.Base.Tree.Bytes - _folded.Tree.Bytes);
        changes.EndFold(isDurable: mayContinue);
        context.Send(replica, new FoldEnded(changes.Source.Key, _writer.HasFailed, unused));
        context.Stop();
    }
}

/// <summary>Writes the edits in a change list's heads to a page, so that later heads need not repeat them.</summary>
internal sealed class SpillCoordinator(ChangeList changes, ulong page, Address replica) : Actor
{
    private readonly long _lastEdit = changes.Newest.Edits;
    private ReadOnlyMemory<byte> _bytes;
    private int _tries;

    public override void Start(IActorContext context)
    {
        _bytes = changes.BeginSpill(page);
        context.Send(context.Self, new SaveDue());
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not StoreWriteResponse done)
        {
            // Removals must work on a full disk too.
            var write = new StoreWriteRequest(PageKeys.Of(changes.Source.Key, page), _bytes, page, context.Self, StoreSpace.Pages);
            bool frees = changes.IsDraining || changes.Newest.Tree.Bytes <= changes.Base.Tree.Bytes;

            // A head that names the page follows it in the log, so the sync of that head covers both.
            context.SendToStore(write with { IsCopy = true, FreesSpace = frees, Sync = SyncNeed.Later });
        }
        else if (!SaveDue.TryLater(context, done.Outcome, ++_tries))
        {
            changes.EndSpill(_lastEdit, done.Outcome == StoreOutcome.Done);
            if (PageStore.Of(context).Values.Find(changes.Source.Key)?.ChangeList is null)
                context.Send(replica, new SweepWanted([changes.Source.Key]));
            context.Stop();
        }
    }
}
