using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Pages;

/// <summary>The page for which work on a key has waited is in the system's cache.</summary>
internal sealed record PageArrived(StoreKey Key) : Message, IPageNews;

/// <summary>Keeps an event loop from waiting for the disk: work that meets a cold page is dropped, and repeated after a read.</summary>
internal sealed class ColdPages(IRecordReader store) : IRecordReader
{
    // Each attempt repeats the work of the one before. Beyond this number, that costs the loop more than the remaining waits.
    private const int MissesMax = 64;
    private const int FetchedMax = 4096;

    // The hashes of pages that were just read. Their next read may wait, so work advances whatever the system says about its cache.
    private readonly HashSet<ulong> _fetched = [];
    private bool _mayWait = true;

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored) => _fetched.Remove(key.Hash) || _mayWait
        ? store.Read(key, space, out stored)
        : store.ReadCachedPage(key, out stored) ?? throw new ColdPageException(key);

    /// <param name="misses">Counts the dropped attempts of this work; 0 after its end.</param>
    /// <param name="resume">The actor gets it when it should try again.</param>
    /// <param name="work">May end at any use of a paged tree, so it has no effect before its last one.</param>
    public bool TryRun(IActorContext context, ref int misses, Message resume, Action work)
    {
        (bool before, _mayWait) = (_mayWait, misses >= MissesMax);
        try
        {
            work();
            misses = 0;
            return true;
        }
        catch (ColdPageException cold)
        {
            misses++;
            context.Spawn(ActorRole.Pages, new PageRead(cold.Page, _fetched, context.Self, resume));
            return false;
        }
        finally
        {
            _mayWait = before;
        }
    }

#pragma warning disable CA1064 // It never leaves this class.
    private sealed class ColdPageException(StoreKey page) : Exception
#pragma warning restore CA1064
    {
        public StoreKey Page => page;
    }

    private sealed class PageRead(StoreKey page, HashSet<ulong> fetched, Address waiter, Message resume) : Actor
    {
        public override void Start(IActorContext context) =>
            context.SendToStore(new StoreReadRequest(page, 0, context.Self, StoreSpace.Pages));

        public override void Receive(IActorContext context, Message message)
        {
            if (fetched.Count >= FetchedMax)
                fetched.Clear();
            fetched.Add(page.Hash);
            context.Send(waiter, resume);
            context.Stop();
        }
    }
}
