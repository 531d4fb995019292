using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Opens paged values from the disks, without the caches of their nodes.</summary>
internal sealed class PageChecker(SimWorld world) : IWorldObserver
{
    public const string Whole = "every page that a durable head names is durable, through any crash";
    public const string Drafted = "a node that stores an intent has all pages of its draft, through any crash";
    public const string Freed = "the pages of a value that is deleted or small again are freed";

    public void StoreOpened(SimNode node, NodeStore store)
    {
        foreach (StoreKey key in node.IsRotten ? [] : store.KeysOf(StoreSpace.Objects))
        {
            if (ObjectHead.NeedsPages(store.Look(key).Object) && store.WholeSetOf(key) is null)
                world.Fail(Whole, $"{node.Id} cannot read {key}");
            RequireDraft(node, store, key, store.Look(key).Object);
        }
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if (write.Space == StoreSpace.Objects && world.Shape.HasTinyPages && !node.IsRotten)
            RequireDraft(node, store, write.Key, write.Object);
    }

    /// <summary>Runs after healing.</summary>
    public void Check()
    {
        if (world.Persists(() => FirstLeft() is not null, 60 * Second, Second / 2))
            world.Fail(Freed, FirstLeft()!);
        foreach (SimNode node in world.Members.Where(static node => node.IsUp))
            StoreOpened(node, node.Life!.Store);
    }

    private static ObjectHead? DraftIn(StoreKey key, ReadOnlyMemory<byte> stored) =>
        ObjectHead.TryDecode(stored, out ObjectHead head) && Intent.Decode(RegisterState.IntentOf(key, head.Set)) is { } intent
        && ObjectHead.TryDecode(intent.Draft, out ObjectHead draft) && draft.IsPaged
            ? draft
            : null;

    private void RequireDraft(SimNode node, NodeStore store, StoreKey key, ReadOnlyMemory<byte> stored)
    {
        if (DraftIn(key, stored) is { } draft && store.WholeSetOf(key, draft) is null)
            world.Fail(Drafted, $"{node.Id} cannot read the draft of {key}");
    }

    private string? FirstLeft() => (
        from node in world.Members
        where node.IsUp
        from key in node.Life!.Store.KeysOf(StoreSpace.Pages).Select(PageKeys.OwnerOf).Distinct()
        where node.Life!.Store.Look(key) is { Outcome: StoreOutcome.Done } found && !ObjectHead.NeedsPages(found.Object)
            && DraftIn(key, found.Object) is null
        select $"{node.Id} still has pages of {key}").FirstOrDefault();
}
