using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>The newest lease of each worker number that is reserved for clients. It is the value of one strong key (ADR 15).</summary>
/// <remarks>
/// Invariant: no id of a number has a timestamp after the end of its slot, and a new holder starts after that end. Only the holder
/// lowers the end, to its last id. Clocks choose the ranges, but cannot make two of them overlap.
/// </remarks>
public sealed class ClientLeaseTable
{
    /// <summary>The largest difference between the clocks of a client and a node. It bounds how long a wrong one blocks a number.</summary>
    public const long SkewMillisMax = 60_000;

    private const byte Format = 1;
    private const int HolderBytes = 16;
    private const int SlotBytesMax = 32;

    private readonly SortedDictionary<int, Slot> _slots = [];

    /// <summary>No new lease covers a timestamp up to this, in milliseconds since 1970.</summary>
    public long FloorMillis { get; private set; }

    /// <summary>The number of worker numbers, leased or not.</summary>
    public int Count => _slots.Count;

    /// <summary>Replaces a lost table. Its leases start after the latest possible end of the lost ones.</summary>
    /// <remarks>The skew counts twice: a holder may have been ahead of its node, and that node ahead of this one.</remarks>
    public static ClientLeaseTable AfterLoss(long nodeMillis, long leaseMillis) =>
        new() { FloorMillis = nodeMillis + leaseMillis + (2 * SkewMillisMax) };

    /// <summary>Starts new leases after those of an earlier cluster, whose clients may outlive it.</summary>
    public void Follow(NumberFloors floors, long leaseMillis)
    {
        if (floors != NumberFloors.None)
            FloorMillis = Math.Max(FloorMillis, AfterLoss(floors.Millis, leaseMillis).FloorMillis);
    }

    /// <summary>Makes the table safe although it may be an older copy, whose newer ones were lost before this time.</summary>
    public void FollowLoss(long lossMillis, long leaseMillis)
    {
        long floor = AfterLoss(lossMillis, leaseMillis).FloorMillis;
        if (floor <= FloorMillis)
            return;
        FloorMillis = floor;

        // A lease that seems to have ended by then may have gone to another holder, so it cannot be extended.
        foreach (Slot doubtful in _slots.Values.Where(slot => slot.UntilMillis <= lossMillis + SkewMillisMax).ToArray())
            _slots[doubtful.Worker] = doubtful with { Holder = Guid.Empty };
    }

    /// <summary>The most numbers whose table fits into a value.</summary>
    public static int CountMaxIn(int valueBytes) => (valueBytes / SlotBytesMax) - 1;

    public static bool ClocksAgree(long clientMillis, long nodeMillis) =>
        clientMillis >= nodeMillis - SkewMillisMax && clientMillis <= nodeMillis + SkewMillisMax;

    /// <summary>Adds a number that is reserved for the timestamps after <paramref name="fromMillis"/>, unless it is known.</summary>
    public void Include(int worker, long fromMillis) => _slots.TryAdd(worker, new Slot(worker, Guid.Empty, fromMillis, fromMillis));

    /// <summary>Extends the holder's lease, or gives it the number whose lease ended first; null when none has ended.</summary>
    public WorkerGrant? Lease(Guid holder, long clientMillis, long nodeMillis, long leaseMillis)
    {
        if ((HeldBy(holder) ?? Free(holder, Math.Min(clientMillis, nodeMillis) - 1)) is not { } slot)
            return null;
        long until = Math.Max(slot.UntilMillis, Math.Max(clientMillis, nodeMillis) + leaseMillis);
        _slots[slot.Worker] = slot with { UntilMillis = until };
        return new WorkerGrant(slot.Worker, slot.FromMillis, until, StoreId: 0);
    }

    /// <summary>Ends the holder's lease at its last id; false when it has none.</summary>
    public bool Release(Guid holder, long lastMillis)
    {
        if (HeldBy(holder) is not { } slot)
            return false;
        _slots[slot.Worker] = slot with { Holder = Guid.Empty, UntilMillis = Math.Clamp(lastMillis, slot.FromMillis, slot.UntilMillis) };
        return true;
    }

    /// <summary>The format (1 byte) and the floor, then each slot: number, holder (16 bytes), start and end. Numbers are varints.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new ByteWriter(SlotBytesMax * (Count + 1));
        writer.Byte(Format);
        writer.VarInt((ulong)FloorMillis);
        foreach (Slot slot in _slots.Values)
        {
            writer.VarInt((ulong)slot.Worker);
            writer.Bytes(slot.Holder.ToByteArray());
            writer.VarInt((ulong)slot.FromMillis);
            writer.VarInt((ulong)slot.UntilMillis);
        }

        return writer.Written;
    }

    /// <returns>Null when the bytes are not a table of this format.</returns>
    public static ClientLeaseTable? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (reader.Byte() != Format)
            return null;
        var table = new ClientLeaseTable { FloorMillis = (long)reader.VarInt() };
        while (!reader.Failed && reader.Left > 0)
        {
            int worker = reader.Count(int.MaxValue);
            ReadOnlyMemory<byte> holder = reader.Take(HolderBytes);
            (long from, long until) = ((long)reader.VarInt(), (long)reader.VarInt());
            if (reader.Failed || until < from || !table._slots.TryAdd(worker, new Slot(worker, new Guid(holder.Span), from, until)))
                return null;
        }

        return reader.IsComplete ? table : null;
    }

    private Slot? HeldBy(Guid holder)
    {
        Invariant.Require(holder != Guid.Empty, "the empty holder marks a free number");
        return _slots.Values.FirstOrDefault(slot => slot.Holder == holder);
    }

    // The holder breaks ties, so that a new cluster is unlikely to begin with the numbers that clients of an earlier one still use.
    private Slot? Free(Guid holder, long fromMillis) =>
        _slots.Values.MinBy(slot => (slot.UntilMillis, slot.Worker ^ holder.GetHashCode())) is { } ended
        && Math.Max(ended.UntilMillis, FloorMillis) <= fromMillis
            ? new Slot(ended.Worker, holder, fromMillis, fromMillis)
            : null;

    private sealed record Slot(int Worker, Guid Holder, long FromMillis, long UntilMillis);
}
