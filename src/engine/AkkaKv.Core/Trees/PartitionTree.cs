using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Trees;

/// <summary>
/// A replica's Merkle tree. Every durable write updates it, the first request after a start rebuilds it from the store, and
/// exchanges read its nodes and list its keys.
/// </summary>
/// <remarks>
/// Invariant: a tree that is known counts each key at the version that a read would show. The tree is in memory only. It is
/// unknown after a start, and after a write that may or may not be on the disk; then the next request rebuilds it. No write
/// waits for a rebuild. Each key is counted exactly once although writes continue:
/// <list type="number">
/// <item>The store replies to a replica in order, so a read shows the key as of all writes that completed before its reply.</item>
/// <item>A rebuild remembers the keys that it has counted.</item>
/// <item>The reply to a read counts its key at the version it shows, unless the key is counted already.</item>
/// <item>A completed write counts its key at the new version if it is not counted yet; else it replaces the old version.</item>
/// <item>So after 3 or 4, in either order, the key is counted once, and each later write passes through 4.</item>
/// <item>A key that the scan does not find was not there when the scan began: a write created it and counted it by 4.</item>
/// <item>A key that is removed before it was counted is remembered as counted, so a late reply changes nothing.</item>
/// </list>
/// A key is remembered as its hash under a random seed of the rebuild, so that no client can choose keys that collide.
/// </remarks>
/// <param name="damaged">
/// Called for each key whose record cannot be read. The last argument is true when the tree counts the key as damaged; otherwise it
/// may count the version from before the damage.
/// </param>
internal sealed class PartitionTree(TreeOptions options, TreeShape shape, Action<IActorContext, StoreKey, bool> damaged)
{
    private readonly TreeTickets _tickets = new();
    private MerkleTree? _tree;
    private TreeScan? _rebuild;
    private HashSet<ulong>? _counted;
    private ulong _countedSeed;
    private Address? _reservedBy;
    private TimeSpan _reservedUntil;
    private int _listings;
    private TimeSpan _builtAt;

    /// <summary>Spares a rebuild the read of a key without a write under way. It then does not find that record damaged.</summary>
    public Func<IActorContext, StoreKey, ulong?>? KnownVersionOf { get; init; }

    private bool IsKnown => _tree is not null && _rebuild is null;

    /// <summary>True for a reply of the store to a request of the tree.</summary>
    public static bool Asked(StoreReadResponse done) => TreeTickets.Has(done.Ticket);

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TreeNodesRequest ask: OnNodesAsk(context, ask); break;
            case TreeKeysRequest ask: OnKeysAsk(context, ask); break;
            case TreeKeysEnd end: OnKeysEnd(end); break;
            case TreeDiscard: Forget(); break;
            case StoreScanResponse done: OnScanned(context, done); break;
            case StoreReadResponse done: OnRead(context, done); break;
            case TreeSlice slice: slice.Scan.Go(context); break;
            default: throw new InvariantException($"A partition's tree has no use for {message.GetType().Name}");
        }
    }

    /// <summary>
    /// A write, or a removal, of the key became durable. Versions are <see cref="VersionHash"/>es; the one after a removal
    /// is <see cref="VersionHash.Absent"/>.
    /// </summary>
    public void Changed(StoreKey key, ulong before, ulong after)
    {
        if (_tree is null)
            return;
        if (_counted is not null && _counted.Add(Remembered(key)))
            _tree.Change(key.Hash, VersionHash.Absent, after);
        else
            _tree.Change(key.Hash, before, after);
    }

    /// <summary>A write may or may not be on the disk: the tree is unknown until it is rebuilt.</summary>
    public void Forget()
    {
        _rebuild?.IsAbandoned = true;
        _rebuild = null;
        _counted = null;
        _tree = null;
    }

    private void OnNodesAsk(IActorContext context, TreeNodesRequest ask)
    {
        if (IsKnown && ask.Level == 0 && context.Now - _builtAt >= options.AgeMax)
            Forget();
        TreeState state = StateFor(ask);
        if (state == TreeState.Rebuilding && _tree is null)
            Rebuild(context);
        if (state != TreeState.Ready)
        {
            context.Send(ask.ReplyTo, new TreeNodesResponse(ask.Ticket, state, [], []));
            return;
        }

        int size = shape.GroupSizeOf(ask.Level);
        bool ofLeaves = ask.Level == shape.Levels - 1;
        var hashes = new List<ulong>(ask.Groups.Count * size);
        var keys = new List<int>(ofLeaves ? ask.Groups.Count * size : 0);
        foreach (int group in ask.Groups)
        {
            for (int node = group * size; node < (group + 1) * size; node++)
            {
                hashes.Add(_tree!.At(ask.Level, node));
                if (ofLeaves)
                    keys.Add(_tree.KeysAt(node));
            }
        }

        context.Send(ask.ReplyTo, new TreeNodesResponse(ask.Ticket, TreeState.Ready, hashes, keys));
    }

    private TreeState StateFor(TreeNodesRequest ask)
    {
        if (ask.Leaves != shape.Leaves)
            return TreeState.OtherShape;
        if (ask.Level < 0 || ask.Level >= shape.Levels || ask.Groups.Count is < 1 or > TreeNodesRequest.GroupsMax)
            return TreeState.Refused;
        if (ask.Groups.Any(group => group < 0 || group >= shape.GroupsOf(ask.Level)))
            return TreeState.Refused;
        return IsKnown ? TreeState.Ready : TreeState.Rebuilding;
    }

    private void Rebuild(IActorContext context)
    {
        int partition = PartitionOf(context);
        _tree = new MerkleTree(shape);
        _counted = [];
        _countedSeed = context.Random.NextUInt64();
        _rebuild = new TreeScan(
            new TreeScanPlan(
                shape.FirstHashOf(partition, 0),
                shape.LastHashOf(partition, shape.Leaves - 1),
                0,
                key => shape.PartitionOf(key.Hash) == partition && !_counted.Contains(Remembered(key)),
                Count,
                (at, _) => EndRebuild(at)) { KnownVersionOf = KnownVersionOf },
            options,
            _tickets);
        _rebuild.Go(context);
    }

    private void Count(IActorContext context, StoreKey key, ulong version)
    {
        if (!_counted!.Add(Remembered(key)))
            return;
        _tree!.Change(key.Hash, VersionHash.Absent, version);
        if (version == VersionHash.Damaged)
            damaged(context, key, true);
    }

    private void EndRebuild(IActorContext context)
    {
        _builtAt = context.Now;
        _rebuild = null;
        _counted = null;
    }

    private void OnScanned(IActorContext context, StoreScanResponse done)
    {
        TreeScan scan = _tickets.Take(done.Ticket).Scan;
        if (!scan.IsAbandoned)
            scan.OnScanned(context, done);
    }

    private void OnRead(IActorContext context, StoreReadResponse done)
    {
        (TreeScan scan, StoreKey? key) = _tickets.Take(done.Ticket);
        if (!scan.IsAbandoned)
            scan.OnRead(context, key!, done);
    }

    private void OnKeysAsk(IActorContext context, TreeKeysRequest ask)
    {
        TreeState state = StateFor(context, ask);
        if (state != TreeState.Ready)
        {
            context.Send(ask.ReplyTo, new TreeKeysResponse(ask.Ticket, state, [], -1));
            return;
        }

        _reservedBy = ask.ReplyTo;
        _reservedUntil = context.Now + options.ReservationTime;
        _listings++;
        List(context, ask);
    }

    private TreeState StateFor(IActorContext context, TreeKeysRequest ask)
    {
        if (ask.Leaves != shape.Leaves)
            return TreeState.OtherShape;
        if (ask.Of.Count is < 1 or > TreeKeysRequest.LeavesMax || ask.Cursor < 0)
            return TreeState.Refused;
        if (ask.Of.Any(leaf => leaf < 0 || leaf >= shape.Leaves))
            return TreeState.Refused;

        bool taken = _reservedBy is { } holder && holder != ask.ReplyTo && context.Now < _reservedUntil;
        return taken || _listings >= options.ListingsMax ? TreeState.Busy : TreeState.Ready;
    }

    private void List(IActorContext context, TreeKeysRequest ask)
    {
        int partition = PartitionOf(context);
        var leaves = new SortedSet<int>(ask.Of);
        var found = new List<KeyVersion>();
        var scan = new TreeScan(
            new TreeScanPlan(
                shape.FirstHashOf(partition, leaves.Min),
                shape.LastHashOf(partition, leaves.Max),
                ask.Cursor,
                key => shape.PartitionOf(key.Hash) == partition && leaves.Contains(shape.LeafOf(key.Hash)),
                (at, key, version) => AddFound(at, found, key, version),
                (at, ended) => EndListing(at, ask, found, ended.NextCursor),
                options.PageKeys,
                options.PageParts),
            options,
            _tickets);
        scan.Go(context);
    }

    private void AddFound(IActorContext context, List<KeyVersion> found, StoreKey key, ulong version)
    {
        if (version != VersionHash.Absent)
            found.Add(new KeyVersion(key, version));
        if (version == VersionHash.Damaged)
            damaged(context, key, false);
    }

    private void EndListing(IActorContext context, TreeKeysRequest ask, List<KeyVersion> found, long nextCursor)
    {
        _listings--;
        context.Send(ask.ReplyTo, new TreeKeysResponse(ask.Ticket, TreeState.Ready, found, nextCursor));
    }

    private void OnKeysEnd(TreeKeysEnd end)
    {
        if (_reservedBy == end.Asker)
            _reservedBy = null;
    }

    private ulong Remembered(StoreKey key) => StableHash.Of(key.Bytes.Span, _countedSeed);

    private static int PartitionOf(IActorContext context) => (int)context.Self.Number;
}
