using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Opens paged values from the disks, without the caches of their nodes.</summary>
internal sealed class PageChecker(SimWorld world) : IWorldObserver
{
    public const string Whole = "every page that a durable head names is durable, through any crash";
    public const string Freed = "the pages of a value that is deleted or small again are freed";

    public void StoreOpened(SimNode node, NodeStore store)
    {
        foreach (StoreKey key in node.IsRotten ? [] : store.KeysOf(StoreSpace.Objects))
        {
            if (ObjectHead.NeedsPages(store.Look(key).Object) && store.WholeSetOf(key) is null)
                world.Fail(Whole, $"{node.Id} cannot read {key}");
        }
    }

    /// <summary>Runs after healing.</summary>
    public void Check()
    {
        if (world.Persists(() => FirstLeft() is not null, 60 * Second, Second / 2))
            world.Fail(Freed, FirstLeft()!);
        foreach (SimNode node in world.Members.Where(static node => node.IsUp))
            StoreOpened(node, node.Life!.Store);
    }

    private string? FirstLeft() => (
        from node in world.Members
        where node.IsUp
        from key in node.Life!.Store.KeysOf(StoreSpace.Pages).Select(PageKeys.OwnerOf).Distinct()
        where node.Life!.Store.Look(key) is { Outcome: StoreOutcome.Done } found && !ObjectHead.NeedsPages(found.Object)
        select $"{node.Id} still has pages of {key}").FirstOrDefault();
}
