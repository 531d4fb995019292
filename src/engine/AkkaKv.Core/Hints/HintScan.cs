using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Hints;

/// <summary>
/// Reads the hints of a partition in the order of their hashes, which puts them into the ledger. The first pass finds those of earlier
/// processes. Later ones advance whenever a queue has room for its unlisted hints. A record that cannot be read is read again later.
/// </summary>
internal sealed class HintScan(HintOptions options, HintPartition partition, HintLedger ledger, HintTable table, HintExpiry expiry)
{
    // 256 partitions start together, and requests wait behind their reads.
    private const int LooksMax = 8;

    // The rest of a longer part is listed again, so that a scan that waits holds little memory. A database lists all keys at once.
    private const int FoundMax = 128;
    private const int RepeatsMax = 16;

    private readonly Queue<StoreKey> _found = new();
    private readonly SortedSet<StoreKey> _unread = new(Comparer<StoreKey>.Create(StoreKey.CompareByHash));
    private (ulong FirstHash, long Cursor)? _next;
    private Pass _pass;
    private int _underWay;

    private enum Pass
    {
        None,

        /// <summary>The first one, which adds each hint to the sums.</summary>
        Counting,

        /// <summary>It waits while no queue has room.</summary>
        Refilling,

        /// <summary>It runs to its end, because unlisted hints are too old.</summary>
        Expiring,
    }

    private int LooksWanted => _pass == Pass.Refilling ? Math.Min(LooksMax, ledger.RoomForUnlisted) : LooksMax;

    public void Start(IActorContext context)
    {
        Begin(Pass.Counting);
        Continue(context);
    }

    public void OnScanDone(StoreScanResponse done)
    {
        StoreKey[] keys = [.. done.Keys.Order(_unread.Comparer)];
        int kept = Math.Max(FoundMax, keys.Length / RepeatsMax);
        ulong last = keys.Length > kept ? keys[kept - 1].Hash : partition.LastHash;
        foreach (StoreKey key in keys.TakeWhile(key => key.Hash <= last))
            _found.Enqueue(key);
        _next = last < partition.LastHash ? (last + 1, 0) : done.NextCursor >= 0 ? (_next!.Value.FirstHash, done.NextCursor) : null;
        _underWay--;
    }

    /// <summary>Reads again the records that could not be read.</summary>
    public void OnUnread(IActorContext context)
    {
        StoreKey[] keys = [.. _unread];
        _unread.Clear();
        foreach (StoreKey key in keys)
            Look(context, key);
    }

    /// <summary>Lets the present pass, or a new one, run to its end.</summary>
    public void Expire()
    {
        if (_pass == Pass.None)
            Begin(Pass.Expiring);
        _pass = _pass == Pass.Refilling ? Pass.Expiring : _pass;
    }

    public void Continue(IActorContext context)
    {
        if (_pass == Pass.None && ledger.RoomForUnlisted > 0)
            Begin(Pass.Refilling);
        while (_pass != Pass.None && _underWay < LooksWanted && _found.TryDequeue(out StoreKey? key))
            Look(context, key);
        if (_pass == Pass.None || _underWay > 0 || _found.Count > 0)
            return;
        if (_next is var (first, cursor))
        {
            _underWay++;
            var scan = new StoreScanRequest(first, partition.LastHash, cursor, 0, context.Self, StoreSpace.Hints);
            context.SendToStore(scan);
            return;
        }

        _pass = Pass.None;
        ledger.EndScan();
    }

    private void Begin(Pass pass)
    {
        (_pass, _next) = (pass, (partition.FirstHash, 0));
        ledger.BeginScan();
    }

    private void Look(IActorContext context, StoreKey key)
    {
        _underWay++;
        table.Change(context, new HintLookup(key, (then, record, outcome) => OnLooked(then, key, record, outcome)));
    }

    private void OnLooked(IActorContext context, StoreKey key, HintRecord record, ReplicaOutcome outcome)
    {
        _underWay--;
        if (outcome != ReplicaOutcome.Done)
        {
            if (_unread.Count == 0)
                context.StartTimer(options.BackoffMax, new HintsUnread());
            _unread.Add(key);
            return;
        }

        if (_pass == Pass.Counting)
            ledger.Count(key, record);
        expiry.ExpireUnlisted(context, key, record);
    }
}

/// <summary>Timer: time to read again the records that could not be read.</summary>
internal sealed record HintsUnread : Message;
