using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Timer: folds idle change lists, and begins the sweeps that are due.</summary>
internal sealed record UpkeepDue : Message, IPageNews;

/// <summary>Decides when the change lists of one partition are spilled and folded, and when their unused pages are freed.</summary>
/// <param name="maySweep">False while the key has pages in use that a sweep could not find, such as those of a fetch.</param>
internal sealed class PageUpkeep(PageOptions options, Func<IActorContext, StoreKey, bool> maySweep)
{
    // A shorter change list opens fast enough, and its fold would write the upper pages for too few changes.
    private const int ShortListShare = 64;

    // A sweep costs as much as its value is large, so it waits for this share of unused bytes.
    private const int UnusedShare = 8;

    private static readonly Comparer<StoreKey> ByHash = Comparer<StoreKey>.Create(StoreKey.CompareByHash);

    // The keys with long change lists, and whether they were written since the last look.
    private readonly SortedDictionary<StoreKey, bool> _long = new(ByHash);
    private readonly Dictionary<StoreKey, long> _unusedBytes = [];
    private readonly Dictionary<StoreKey, StoreKey?> _suspects = [];
    private readonly Queue<StoreKey> _sweeps = new();
    private int _sweepsDue;
    private int _marking;
    private bool _hasTimer;
    private bool _hasFoldFailed;

    /// <summary>True when further writes must wait for the fold, which bounds their memory.</summary>
    public bool IsOverrun(ChangeList? changes) =>
        changes is { Folding: not null }
            && (changes.Places > 3L * options.ChangeListPlacesMax || changes.Bytes > 3L * options.ChangeListBytesMax);

    public void OnAppended(IActorContext context, ChangeList changes)
    {
        var pages = PageStore.Of(context);
        long valueBytes = changes.Newest.Tree.Bytes;
        bool isDue = changes.Places >= options.ChangeListPlacesMax || valueBytes < changes.Base.Tree.Bytes / 2
            || changes.Bytes >= Math.Clamp(valueBytes, options.ChangeListBytesMax / ShortListShare, options.ChangeListBytesMax)
            || (IsLong(changes) && pages.Values.IsNearlyFull);
        if (IsLong(changes))
            Watch(context, changes.Source.Key);

        // A value that is written once needs no second copy.
        if (!(isDue && TryFold(context, changes)) && changes is { Spilling: null, Edits: > 1 } && changes.TailBytes > options.HeadBytesMax)
            context.Spawn(ActorRole.Pages, new SpillCoordinator(changes, pages.TakeNumber(context), context.Self));
    }

    public void OnFolded(IActorContext context, FoldEnded fold)
    {
        _hasFoldFailed |= fold.WasRefused;
        Watch(context, fold.Key);
        CountUnused(context, fold.Key, fold.UnusedBytes);
    }

    public void CountUnused(IActorContext context, StoreKey key, long bytes)
    {
        long valueBytes = PageStore.Of(context).Values.Find(key)?.ChangeList?.Newest.Tree.Bytes ?? 0;
        if (bytes > 0 && (_unusedBytes[key] = _unusedBytes.GetValueOrDefault(key) + bytes) >= valueBytes / UnusedShare)
            Sweep(context, key);
    }

    /// <param name="suspect">A page that could not be read.</param>
    public void Sweep(IActorContext context, StoreKey key, StoreKey? suspect = null)
    {
        if (_suspects.TryAdd(key, suspect))
            _sweeps.Enqueue(key);
        _suspects[key] ??= suspect;
        StartTimer(context);
    }

    /// <summary>Sweeps at once and without grace, because a cache needs the space of these pages.</summary>
    public void Free(IActorContext context, StoreKey key, long bytes)
    {
        if (!maySweep(context, key))
            Sweep(context, key);
        else
            BeginSweep(context, key, suspect: null, grace: TimeSpan.Zero, freedBytes: bytes);
    }

    public void SweepNow(IActorContext context, SweepRequest request)
    {
        if (maySweep(context, request.Key))
            BeginSweep(context, request.Key, suspect: null, options.Grace, request);
        else
            context.Send(request.ReplyTo, new SweepResponse(request.Key, IsComplete: false));
    }

    public bool TryFold(IActorContext context, ChangeList changes)
    {
        if (changes.Folding is not null || _hasFoldFailed)
            return false;
        context.Spawn(ActorRole.Pages, new FoldCoordinator(PageStore.Of(context), changes, context.Self));
        return true;
    }

    public void OnMarked(IActorContext context, StoreKey key)
    {
        _marking--;
        if (PageStore.Of(context).Values.Find(key)?.ChangeList is { } changes && IsLong(changes))
            Watch(context, key);
        SweepNext(context);
    }

    public void OnDue(IActorContext context)
    {
        (_hasTimer, _hasFoldFailed, _sweepsDue, int foldsLeft) = (false, false, _sweeps.Count, options.StepPages);
        foreach ((StoreKey key, bool wasWritten) in _long.ToArray())
        {
            if (wasWritten || foldsLeft == 0)
                _long[key] = false;
            else if (_long.Remove(key) && PageStore.Of(context).Values.Find(key)?.ChangeList is { } changes && IsLong(changes))
                foldsLeft -= TryFold(context, changes) ? 1 : 0;
        }

        // This timer runs whenever pages are replaced, so the cache needs none of its own.
        PageStore.Of(context).AgeCache(context.Now);
        SweepNext(context);
        if (_long.Count + _sweeps.Count > 0)
            StartTimer(context);
    }

    private bool IsLong(ChangeList changes) =>
        changes.Places > options.ChangeListPlacesMax / ShortListShare || changes.Bytes > options.ChangeListBytesMax / ShortListShare;

    private void Watch(IActorContext context, StoreKey key)
    {
        _long[key] = true;
        StartTimer(context);
    }

    private void SweepNext(IActorContext context)
    {
        for (; _marking == 0 && _sweepsDue > 0; _sweepsDue--)
        {
            StoreKey key = _sweeps.Dequeue();
            _suspects.Remove(key, out StoreKey? suspect);
            if (maySweep(context, key) && (suspect is not null || !PageStore.Of(context).BeingFreed.Contains(key)))
                BeginSweep(context, key, suspect, options.Grace);
            else
                Sweep(context, key, suspect);
        }
    }

    private void BeginSweep(
        IActorContext context, StoreKey key, StoreKey? suspect, TimeSpan grace, SweepRequest? request = null, long freedBytes = 0)
    {
        _marking++;
        _unusedBytes.Remove(key);
        context.Store.Eviction?.FreeingBytes += freedBytes;
        SweepCoordinator sweep = new(PageStore.Of(context), key, suspect, grace, context.Self) { Request = request, Bytes = freedBytes };
        context.Spawn(ActorRole.Pages, sweep);
    }

    private void StartTimer(IActorContext context)
    {
        if (!_hasTimer)
            context.StartTimer(options.UpkeepInterval, new UpkeepDue());
        _hasTimer = true;
    }
}
