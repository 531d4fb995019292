using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Saves the pages of a growing draft in the background, which bounds its memory.</summary>
internal sealed class DraftSaves(PageStore pages, DraftTree draft, Address replica)
{
    // The objects of a leaf in memory, for each byte of its entries.
    private const int DecodedBytesPerByte = 5;
    private const long MemoryBytesMax = 16 << 20;

    private long _unsweptBytes;
    private bool _isSaving;

    /// <summary>The memory for this draft's buffers. The drafts of an event loop share a part of that for pages.</summary>
    public long MemoryShareBytes => Math.Min(MemoryBytesMax, pages.Options.CacheBytes / 4)
        / Math.Max(1, pages.Unfinished.Count(static tree => tree is DraftTree { Stage: DraftStage.Growing, IsSpread: false }));

    private long UnsavedBytes => draft.Entries.IsPaged ? UnsavedIn(draft.Entries.Root) + UnsavedIn(draft.Entries.Index.Root) : 0;

    /// <param name="isScattered">The next changes may meet the same leaves again, so these stay longer in memory.</param>
    /// <returns>False when further changes must wait.</returns>
    public bool KeepsUp(IActorContext context, bool isScattered)
    {
        (long unsaved, long due) = (UnsavedBytes, isScattered ? MemoryShareBytes / DecodedBytesPerByte : pages.Options.FetchBytes / 16);
        if (unsaved > due)
            Save(context);
        return unsaved <= (isScattered ? due : 16 * due);
    }

    /// <returns>False until all pages are saved.</returns>
    public bool AreComplete(IActorContext context)
    {
        if (UnsavedBytes > 0)
            Save(context);
        return !_isSaving;
    }

    private static long UnsavedIn(EntryNode node) => node.IsSaved ? 0 : node.Height == 0 ? node.Bytes : 1 + node.Children.Sum(UnsavedIn);

    private void Save(IActorContext context)
    {
        if (_isSaving)
            return;
        _isSaving = true;
        var writer = new PageWriter(pages, pages.SourceOf(draft.Key)) { FreesSpace = draft.UsesReserve };
        context.Spawn(ActorRole.Pages, new SaveCoordinator(writer, draft.Entries, (then, _) => OnSaved(then, writer)));
    }

    // A draft that has ended meanwhile was swept without these pages.
    private void OnSaved(IActorContext context, PageWriter writer)
    {
        (_isSaving, _unsweptBytes) = (false, _unsweptBytes + writer.WrittenBytes);
        if (writer.HasFailed && draft.Stage == DraftStage.Growing)
            (draft.Stage, draft.LacksSpace) = (DraftStage.Failed, writer.LacksSpace);
        if (draft.Stage != DraftStage.Ended && _unsweptBytes <= 2 * (draft.Entries.Bytes + draft.Entries.Index.Bytes))
            return;
        _unsweptBytes = 0;
        context.Send(replica, new SweepWanted([draft.Key]));
    }
}
