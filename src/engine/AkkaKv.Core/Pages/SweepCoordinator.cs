using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A sweep knows the unused pages of its key, so the next one may begin.</summary>
/// <param name="Damaged">A page that is in use and may be damaged; null for none.</param>
internal sealed record SweepMarked(StoreKey Key, StoreKey? Damaged) : Message, IPageNews;

/// <summary>These keys may have unused pages.</summary>
internal sealed record SweepWanted(IReadOnlyList<StoreKey> Keys) : Message, IPageNews;

/// <summary>Sweeps a key at once; sent only within a node. Answered by <see cref="SweepResponse"/>.</summary>
/// <param name="Since">On the monotonic clock. A snapshot from before this time keeps the sweep from being complete.</param>
internal sealed record SweepRequest(StoreKey Key, TimeSpan Since, Address ReplyTo) : Message, IPageNews;

/// <param name="IsComplete">No page of an earlier version is left.</param>
internal sealed record SweepResponse(StoreKey Key, bool IsComplete) : Message;

/// <summary>Frees the unused pages of one key: marks those in use, lists all, and removes the rest. It reads no leaf.</summary>
/// <remarks>
/// Every later version is made from one that is known at the start, so it has only marked pages and those with later numbers. A fetch has
/// pages of its own, so none may run at the start. Snapshots are marked last: one may outlive the healing of its value, and its damaged
/// page must not make the replica give up the healed copy with the writes that it has taken since.
/// </remarks>
/// <param name="suspect">A page that could not be read; null for none.</param>
internal sealed class SweepCoordinator(PageStore pages, StoreKey key, StoreKey? suspect, TimeSpan grace, Address replica) : Actor
{
    private const int CalmStepsAfterBusy = 128;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50);

    private readonly Stack<EntryNode> _open = new();
    private readonly HashSet<EntryNode> _unsaved = [];
    private readonly Queue<ulong> _unused = new();
    private HashSet<ulong> _marked = [];
    private int _window = pages.Options.StepPages;
    private int _calmSteps;
    private bool _wasBusy;
    private ulong _firstLater;
    private int _underWay;
    private int _pageMisses;
    private bool _leavesPages;
    private bool _isComplete;

    // Null once their marking has begun.
    private EntryTree[]? _snapshots = [];
    private StoreKey? _damaged;

    /// <summary>Null when no actor waits for the sweep.</summary>
    public SweepRequest? Request { get; init; }

    /// <summary>Its part of <see cref="IEvictionIndex.FreeingBytes"/>.</summary>
    public long Bytes { get; init; }

    public override void Start(IActorContext context) => Receive(context, new StepDue(Begin));

    public override void Receive(IActorContext context, Message message)
    {
        try
        {
            switch (message)
            {
                case StepDue due: due.Step(context); break;
                case StoreScanResponse done: OnListed(context, done); break;
                case StoreWriteResponse done: OnRemoved(context, done); break;
                default: break; // Reply to a different request; ignore.
            }
        }
        catch (PageUnavailableException failure)
        {
            context.Send(replica, new SweepMarked(key, _snapshots is null ? _damaged : failure.Page));
            if (_snapshots is null)
                context.Send(replica, new SweepWanted([key]));
            End(context, isComplete: false);
        }
    }

    private void Begin(IActorContext context)
    {
        _firstLater = pages.TakeNumber(context);
        if (pages.ReadHead(key) is { IsPaged: true } stored)
            pages.VersionOf(key, stored);
        OpenValue? value = pages.Values.Find(key);
        value?.Versions.ForEach(Add);
        if (value?.ChangeList is { } changes)
        {
            Add(changes.Version);
            Add(changes.Folding?.Tree ?? EntryTree.Empty);
            _marked.Add(changes.Spilling ?? 0);
        }

        pages.Unfinished.FindAll(tree => tree.Key.Equals(key)).ForEach(tree => Add(tree.Entries));
        _snapshots = pages.Snapshots.TreesOf(context, key);
        bool isChanging = value is { ChangeList: not null, Durable: null }
            || value?.Versions.Exists(version => version.Base != value.ChangeList?.Base.Tree) is true;
        _leavesPages = _snapshots.Length > 0 || isChanging;
        _isComplete = Request is not null && !isChanging && !pages.Unfinished.Exists(tree => tree.Key.Equals(key))
            && !pages.Snapshots.HasBegunBefore(context, key, Request.Since);
        Mark(context);
    }

    private void Add(StoredVersion version)
    {
        Add(version.Tree);
        Add(version.Base);
        _marked.UnionWith(version.Pages.Select(static one => one.Page));
    }

    private void Add(EntryTree tree)
    {
        Add(tree.Root);
        Add(tree.Index.Root);
    }

    private void Add(EntryNode node)
    {
        if ((node.Page == 0 ? _unsaved.Add(node) : _marked.Add(node.Page)) && node.Height > 0)
            _open.Push(node);
    }

    private void Mark(IActorContext context)
    {
        for (int left = pages.Options.StepPages; left > 0 && _open.Count > 0; left--)
        {
            if (!pages.Cold.TryRun(context, ref _pageMisses, new StepDue(Mark), () => pages.Scan(() => _open.Peek().Children)))
                return;
            Array.ForEach(_open.Pop().Children, Add);
        }

        if (_open.Count == 0 && _snapshots is { } snapshots)
        {
            (_snapshots, _damaged) = (null, suspect is not null && _marked.Contains(PageKeys.NumberOf(suspect)) ? suspect : null);
            Array.ForEach(snapshots, Add);
        }

        if (_open.Count > 0)
            context.StartTimer(Pause, new StepDue(Mark));
        else
            List(context, cursor: 0);
    }

    private void List(IActorContext context, long cursor)
    {
        (ulong first, ulong last) = PageKeys.HashesOf(key);
        context.SendToStore(new StoreScanRequest(first, last, cursor, 0, context.Self, StoreSpace.Pages));
    }

    private void OnListed(IActorContext context, StoreScanResponse done)
    {
        ulong later = pages.TakeNumber(context) - _firstLater;
        foreach (StoreKey page in done.Keys)
        {
            if (PageKeys.NumberOf(page) is var number && !_marked.Contains(number) && number - _firstLater > later
                && PageKeys.OwnerOf(page).Equals(key))
                _unused.Enqueue(number);
        }

        if (done.NextCursor >= 0)
        {
            context.StartTimer(Pause, new StepDue(then => List(then, done.NextCursor)));
            return;
        }

        if (suspect is not null && _damaged is null)
            pages.ForgetDamage(key, suspect);
        context.Send(replica, new SweepMarked(key, _damaged));
        if (_unused.Count > 0)
            pages.BeingFreed.Add(key);
        _marked = [];
        _unsaved.Clear();
        context.StartTimer(_unused.Count > 0 || _leavesPages ? grace : TimeSpan.Zero, new StepDue(Remove));
    }

    private void Remove(IActorContext context)
    {
        for (_wasBusy = false; _underWay < _window && _unused.TryDequeue(out ulong page);)
        {
            // An anchor has a fixed number, so it may be in use again.
            if (IsAnchor(page))
                continue;
            context.SendToStore(new StoreRemoveRequest(PageKeys.Of(key, page), page, context.Self, StoreSpace.Pages));
            _underWay++;
        }

        if (_underWay > 0)
            return;
        pages.BeingFreed.Remove(key);
        if (_leavesPages)
            context.Send(replica, new SweepWanted([key]));
        End(context, _isComplete);
    }

    private void End(IActorContext context, bool isComplete)
    {
        context.Store.Eviction?.FreeingBytes -= Bytes;
        if (Request is not null)
            context.Send(Request.ReplyTo, new SweepResponse(key, isComplete));
        context.Stop();
    }

    private bool IsAnchor(ulong page) => pages.DraftsOf(key).Any(draft => draft.Anchor == page);

    private void OnRemoved(IActorContext context, StoreWriteResponse done)
    {
        if (done.Outcome == StoreOutcome.Busy)
        {
            _unused.Enqueue(done.Ticket);
            _wasBusy = true;
        }
        else if (done.Outcome != StoreOutcome.Done)
        {
            (_leavesPages, _isComplete) = (true, false);
            _unused.Clear();
        }

        if (--_underWay > 0)
            return;
        // Removals share the store's queue with the writes of clients, so a window that has filled it stays small for a while.
        _calmSteps = _wasBusy ? CalmStepsAfterBusy : _calmSteps - 1;
        _window = Math.Clamp(_wasBusy ? _window / 4 : _calmSteps > 0 ? _window : _window + 1, 1, 8 * pages.Options.StepPages);
        context.StartTimer(_wasBusy ? BusyPause : TimeSpan.Zero, new StepDue(Remove));
    }

    private sealed record StepDue(Action<IActorContext> Step) : Message;
}

/// <summary>Finds the keys with pages in a partition after a start, because the process before may have left unused ones.</summary>
internal sealed class PageListCoordinator(ulong firstHash, ulong lastHash, Address replica) : Actor
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    private readonly SortedSet<StoreKey> _keys = new(Comparer<StoreKey>.Create(StoreKey.CompareByHash));

    public override void Start(IActorContext context) => Receive(context, new StoreScanResponse(0, [], NextCursor: 0));

    public override void Receive(IActorContext context, Message message)
    {
        if (message is StoreScanRequest due)
            context.SendToStore(due);
        if (message is not StoreScanResponse done)
            return;
        _keys.UnionWith(done.Keys.Select(PageKeys.OwnerOf));
        if (done.NextCursor >= 0)
        {
            context.StartTimer(Pause, new StoreScanRequest(firstHash, lastHash, done.NextCursor, 0, context.Self, StoreSpace.Pages));
            return;
        }

        context.Send(replica, new SweepWanted([.. _keys]));
        context.Stop();
    }
}
