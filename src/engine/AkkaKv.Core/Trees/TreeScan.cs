using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Trees;

/// <summary>The range of a scan, and the code that it calls.</summary>
/// <param name="Wants">Selects the keys that are read.</param>
/// <param name="Met">Called for each key with its version, <see cref="VersionHash.Damaged"/> when it cannot be read.</param>
/// <param name="Ended">Called at the end.</param>
/// <param name="KeysEnough">The scan ends early once it has read this many keys.</param>
/// <param name="PartsMax">The scan ends early after this many parts.</param>
internal sealed record TreeScanPlan(
    ulong FirstHash,
    ulong LastHash,
    long Cursor,
    Func<StoreKey, bool> Wants,
    Action<IActorContext, StoreKey, ulong> Met,
    Action<IActorContext, TreeScan> Ended,
    long KeysEnough = long.MaxValue,
    long PartsMax = long.MaxValue)
{
    /// <summary>Returns the version of a key that need not be read, and else null.</summary>
    public Func<IActorContext, StoreKey, ulong?>? KnownVersionOf { get; init; }
}

/// <summary>
/// Scans a range of the store: lists a part of the keys, then reads their objects a slice at a time, with a pause after each
/// slice so that requests are served in between.
/// </summary>
internal sealed class TreeScan(TreeScanPlan plan, TreeOptions options, TreeTickets tickets)
{
    private readonly Queue<StoreKey> _waiting = new();
    private long _parts;
    private long _met;
    private int _underWay;

    /// <summary>Where a later scan continues; −1 at the end of the range.</summary>
    public long NextCursor { get; private set; } = plan.Cursor;

    /// <summary>The scan is abandoned: replies that still arrive are ignored.</summary>
    public bool IsAbandoned { get; set; }

    private bool HasEnough => NextCursor < 0 || _met >= plan.KeysEnough || _parts >= plan.PartsMax;

    /// <summary>Takes the next slice.</summary>
    public void Go(IActorContext context)
    {
        if (IsAbandoned)
            return;
        if (_waiting.Count > 0)
            ReadSlice(context);
        else if (HasEnough)
            plan.Ended(context, this);
        else
            ScanPart(context);
    }

    public void OnScanned(IActorContext context, StoreScanResponse done)
    {
        _parts++;
        NextCursor = done.NextCursor;
        foreach (StoreKey key in done.Keys)
        {
            if (!plan.Wants(key))
                continue;
            if (plan.KnownVersionOf?.Invoke(context, key) is { } version)
                plan.Met(context, key, version);
            else
                _waiting.Enqueue(key);
        }

        // The first slice of a part is read without a pause; a part without keys counts as a slice.
        if (_waiting.Count > 0 || HasEnough)
            Go(context);
        else
            Pause(context);
    }

    public void OnRead(IActorContext context, StoreKey key, StoreReadResponse done)
    {
        _underWay--;
        _met++;
        ObjectHead stored = ObjectHead.Empty;
        bool whole = done.Outcome == StoreOutcome.Done && ObjectHead.TryDecode(done.Object, out stored);
        plan.Met(context, key, whole ? VersionHash.Of(stored) : VersionHash.Damaged);
        if (_underWay > 0)
            return;
        if (_waiting.Count == 0 && HasEnough)
            plan.Ended(context, this);
        else
            Pause(context);
    }

    private void ScanPart(IActorContext context) => context.SendToStore(
        new StoreScanRequest(plan.FirstHash, plan.LastHash, NextCursor, tickets.For(this, null), context.Self));

    private void ReadSlice(IActorContext context)
    {
        // Counted before the first request is sent: a reply must not end the slice too early.
        int slice = Math.Min(_waiting.Count, options.SliceKeys);
        _underWay = slice;
        for (; slice > 0; slice--)
        {
            StoreKey key = _waiting.Dequeue();
            context.SendToStore(new StoreReadRequest(key, tickets.For(this, key), context.Self));
        }
    }

    private void Pause(IActorContext context) => context.StartTimer(options.SlicePause, new TreeSlice(this));
}

/// <summary>Timer: the pause after a slice is over.</summary>
internal sealed record TreeSlice(TreeScan Scan) : Message;

/// <summary>
/// Finds the scan that a reply of the store belongs to. The tickets have their top bit set, which sets them apart from those of
/// the replica.
/// </summary>
internal sealed class TreeTickets
{
    private const ulong Mark = 1UL << 63;

    private readonly Dictionary<ulong, (TreeScan Scan, StoreKey? Key)> _open = [];
    private ulong _next = Mark;

    public static bool Has(ulong ticket) => ticket >= Mark;

    public ulong For(TreeScan scan, StoreKey? key)
    {
        _open.Add(_next, (scan, key));
        return _next++;
    }

    public (TreeScan Scan, StoreKey? Key) Take(ulong ticket)
    {
        bool known = _open.Remove(ticket, out (TreeScan Scan, StoreKey? Key) found);
        Invariant.Require(known, "the store replies only to requests of this actor", ticket);
        return found;
    }
}
