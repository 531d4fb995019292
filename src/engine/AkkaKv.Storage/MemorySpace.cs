using System.Globalization;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage;

/// <summary>Decides which writes the memory has space for. All loops share it. See ADR 87.</summary>
/// <remarks>
/// A deleted key keeps its memory until it is reaped. Such <em>idle</em> bytes do not count while they fit in a reserve above the limit,
/// so deletes make space at once. Writes under way are not counted: <see cref="StoreOptions.PendingBytesMax"/> bounds them.
/// Keys that may be evicted share that reserve. So a cache stays at the limit, and is full only when its evictions free too little.
/// </remarks>
internal sealed class MemorySpace(StoreOptions options, StoreContents contents)
{
    private readonly Lock _changing = new();
    private readonly long _limit = options.MemoryBytesMax == 0 ? long.MaxValue / 2 : options.MemoryBytesMax;
    private long _bytes;
    private long _idleBytes;
    private long _evictableBytes;
    private volatile Level _level;

    private enum Level
    {
        Ample,
        Low,
        Full,
    }

    public MemorySpaceStatus? Status => options.MemoryBytesMax == 0 ? null : new(UsedBytes, _limit, IsFull, WarningOf(_level));

    public bool IsFull => _level == Level.Full;

    /// <inheritdoc cref="IStoreReader.IsReserveLow"/>
    public bool IsReserveLow => BindingBytes >= _limit + (Reserve / 2);

    /// <summary>Dead keys should be reaped soon.</summary>
    public bool IsShort => Bytes >= LowMark;

    /// <summary>As <see cref="IEvictionIndex.ExcessShare"/>. Half of the reserve is left for the writes meanwhile.</summary>
    public double ExcessShare => (double)(Bytes - Math.Min(IdleBytes, Reserve / 2) - _limit) / Math.Max(1, EvictableBytes);

    private long Bytes => Volatile.Read(ref _bytes);

    private long IdleBytes => Volatile.Read(ref _idleBytes);

    private long EvictableBytes => Volatile.Read(ref _evictableBytes);

    private long Reserve => _limit / 4;

    private long UsedBytes => Bytes - Math.Min(IdleBytes, Reserve);

    // The store is full when these reach the limit.
    private long BindingBytes => Bytes - Math.Min(IdleBytes + EvictableBytes, Reserve);

    private long LowMark => _limit / 5 * 4;

    /// <summary>Whether a full store accepts a write that needs more memory.</summary>
    /// <remarks>
    /// Equal owners fill up together. With a margin for copies, a write is refused by its first owner, before anything is stored.
    /// </remarks>
    public bool Admits(StoreWriteRequest write, bool isNewKey)
    {
        // A log that stopped at one entry would take no delete either. Its members bound these writes.
        // Pages pass outside a log too. They copy a value that an owner has admitted, or replace pages that a sweep then frees.
        bool isBoundedBySender = write.IsLogged || write.Space == StoreSpace.Pages;
        if (write.Key.IsSystem || (write.FreesSpace && (!isNewKey || isBoundedBySender)))
            return true;

        // Deletes of absent keys must leave a part of the reserve to those that make space.
        if (write.FreesSpace)
            return Bytes < _limit + (Reserve / 2);

        // A strong key has no other way than its majority, so its copies get more room.
        return write.IsCopy && BindingBytes < _limit + (_limit / (write.Key.IsStrong ? 8 : 16));
    }

    /// <inheritdoc cref="IStoreReader.Shortage"/>
    public string? DescribeShortage(bool isDiskFull) => isDiskFull && !IsFull ? $"its disk is nearly full, and holds {contents.OnDisk()}"
        : _level == Level.Ample ? null
        : $"its memory ({Share}) holds {contents.InMemory()}";

    /// <summary>The bytes of the logs' entries that count as writes under way. Otherwise each large write would count twice.</summary>
    public long UnderWayOf(long entryBytes) => Math.Min(entryBytes, Math.Min(Reserve, options.PendingBytesMax));

    /// <summary>Takes the changes of one loop's figures.</summary>
    public void Add(long bytes, long idleBytes, long evictableBytes)
    {
        if (bytes == 0 && idleBytes == 0 && evictableBytes == 0)
            return;
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Add(ref _idleBytes, idleBytes);
        Interlocked.Add(ref _evictableBytes, evictableBytes);
        if (NextLevel() == _level)
            return;
        lock (_changing)
        {
            // Another loop may have changed the figures, and compared them with the old level.
            while (NextLevel() is var next && next != _level)
                Enter(next);
        }
    }

    // A level ends a little below its mark, so that it does not flap.
    private Level NextLevel()
    {
        (long margin, Level level) = (_limit / 64, _level);
        return BindingBytes >= _limit - (level == Level.Full ? margin : 0) ? Level.Full
            : UsedBytes - EvictableBytes >= LowMark - (level == Level.Ample ? 0 : margin) ? Level.Low
            : Level.Ample;
    }

    private void Enter(Level level)
    {
        (bool wasFull, _level) = (IsFull, level);
        if (level == Level.Full)
            options.BecameFull?.Invoke(WarningOf(level)!);
        else if (wasFull)
            options.HasSpaceAgain?.Invoke($"The store uses {Share} of memory. The node accepts writes that need more again.");
        else if (level == Level.Low)
            options.MemoryBecameLow?.Invoke(WarningOf(level)!);
    }

    private string Share => string.Create(CultureInfo.InvariantCulture, $"{UsedBytes / 1e6:N1} of {_limit / 1e6:N1} MB");

    private string? WarningOf(Level level) => level switch
    {
        Level.Low => $"The store's memory is nearly full ({Share}). At the limit the node refuses writes that need more. {Advice}",
        Level.Full => $"The store's memory is full ({Share}). The node refuses writes that need more, and still serves reads and deletes. "
            + Advice,
        _ => null,
    };

    private string Advice => $"It holds {contents.InMemory()}. Delete keys, add nodes, or give the node more memory (Store:MemoryBytesMax)."
        + (IdleBytes > Reserve
            ? " Deleted keys free the rest of their memory when they are reaped, which takes minutes and needs all members: see "
                + "'akkakv tombstones'."
            : "");
}
