using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The kinds of entries that a range holds. The numbers are stored.</summary>
[Flags]
internal enum EntryKinds : byte
{
    None = 0,
    Score = 1,
    Position = 2,

    /// <summary>The expiry of a slot other than the root.</summary>
    InnerExpiry = 4,
    UpdateId = 8,
    OrderedTotal = 16,
    UnorderedTotal = 32,
    Reset = 64,
}

/// <summary>Facts about adjacent entries. Each page has its summary, so that counts, ranks and searches skip whole pages.</summary>
/// <remarks>
/// It is a monoid: the default is the summary of no entries, and adding is associative, but not commutative. An entry is live unless it is
/// bookkeeping. Two live neighbours in a container belong to different children exactly when they share only the container's path. So the
/// shortest shared path and its frequency count the children of any container, however many entries each has.
/// </remarks>
internal struct RangeSummary
{
    /// <summary>The dot, the flags, the time and two lengths.</summary>
    public const int EntryOverheadBytes = 16;

    private ReadOnlyMemory<byte> _firstLive;
    private ReadOnlyMemory<byte> _lastLive;
    private int _sharedBytesMin;
    private int _sharedMinCount;

    public int Count { get; private set; }

    public int Live { get; private set; }

    /// <summary>About the encoded size of the live entries.</summary>
    public long LiveBytes { get; private set; }

    public long BookkeepingBytes { get; private set; }

    public EntryKinds Kinds { get; private set; }

    public int Resets { get; private set; }

    /// <summary>The time of the latest live entry. All times are Unix milliseconds, and 0 for none.</summary>
    public long WrittenAtMillis { get; private set; }

    /// <summary>The time of the latest entry, with bookkeeping.</summary>
    public long ChangedAtMillis { get; private set; }

    public long FirstExpiryMillis { get; private set; }

    public long OldestIdMillis { get; private set; }

    public long OldestResetMillis { get; private set; }

    /// <summary>The length of the shortest path of a container with a live name that no command can spell; 0 for none.</summary>
    public int ForeignNameAt { get; private set; }

    public static RangeSummary Read(ref ByteReader input) => new()
    {
        Count = input.Count(int.MaxValue),
        Live = input.Count(int.MaxValue),
        LiveBytes = (long)input.VarInt(),
        BookkeepingBytes = (long)input.VarInt(),
        Kinds = (EntryKinds)input.Count(byte.MaxValue),
        Resets = input.Count(int.MaxValue),
        WrittenAtMillis = (long)input.VarInt(),
        ChangedAtMillis = (long)input.VarInt(),
        FirstExpiryMillis = (long)input.VarInt(),
        OldestIdMillis = (long)input.VarInt(),
        OldestResetMillis = (long)input.VarInt(),
        ForeignNameAt = input.Count(int.MaxValue),
        _sharedBytesMin = input.Count(int.MaxValue),
        _sharedMinCount = input.Count(int.MaxValue),
        _firstLive = input.Block(int.MaxValue),
        _lastLive = input.Block(int.MaxValue),
    };

    public readonly void Write(ref ByteWriter output)
    {
        ReadOnlySpan<long> numbers =
        [
            Count, Live, LiveBytes, BookkeepingBytes, (long)Kinds, Resets, WrittenAtMillis, ChangedAtMillis, FirstExpiryMillis,
            OldestIdMillis, OldestResetMillis, ForeignNameAt, _sharedBytesMin, _sharedMinCount,
        ];
        foreach (long number in numbers)
            output.VarInt((ulong)number);
        output.Block(_firstLive.Span);
        output.Block(_lastLive.Span);
    }

    /// <summary>A copy that keeps no page in memory.</summary>
    public readonly RangeSummary Detached() => this with { _firstLive = _firstLive.ToArray(), _lastLive = _lastLive.ToArray() };

    public readonly bool Has(EntryKinds any) => (Kinds & any) != EntryKinds.None;

    public readonly bool HasExpiryBy(long millis) => FirstExpiryMillis != 0 && FirstExpiryMillis <= millis;

    /// <summary>The live children of a container that holds the whole range. Each of its own entries counts as one.</summary>
    public readonly int ChildrenAt(int pathBytes) => Live == 0 ? 0 : 1 + (_sharedBytesMin == pathBytes ? _sharedMinCount : 0);

    /// <summary>Adds the next entry. One without a dot belongs to an index, and is only counted.</summary>
    public void Add(VersionedValue entry)
    {
        Count++;
        if (entry.Dot.Counter == 0)
            return;
        ValueContent content = entry.Content;
        int bytes = EntryOverheadBytes + entry.Path.Length + content.Payload.Length;
        ChangedAtMillis = Math.Max(ChangedAtMillis, content.WrittenAtMillis);
        Classify(entry);
        if (content.IsTombstone)
        {
            BookkeepingBytes += bytes;
            return;
        }

        ReadOnlyMemory<byte> path = SummaryPath.Of(entry.Path);
        AddLive(path, path, count: 1, content.WrittenAtMillis);
        LiveBytes += bytes;
    }

    /// <summary>Adds the entries that follow.</summary>
    public void Add(in RangeSummary right)
    {
        Count += right.Count;
        LiveBytes += right.LiveBytes;
        BookkeepingBytes += right.BookkeepingBytes;
        Kinds |= right.Kinds;
        Resets += right.Resets;
        ChangedAtMillis = Math.Max(ChangedAtMillis, right.ChangedAtMillis);
        FirstExpiryMillis = Least(FirstExpiryMillis, right.FirstExpiryMillis);
        OldestIdMillis = Least(OldestIdMillis, right.OldestIdMillis);
        OldestResetMillis = Least(OldestResetMillis, right.OldestResetMillis);
        ForeignNameAt = (int)Least(ForeignNameAt, right.ForeignNameAt);
        if (right.Live > 0)
            AddLive(right._firstLive, right._lastLive, right.Live, right.WrittenAtMillis);
        if (right._sharedMinCount > 0)
            AddShared(right._sharedBytesMin, right._sharedMinCount);
    }

    private static long Least(long left, long right) => left == 0 || (right != 0 && right < left) ? right : left;

    private void AddLive(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> last, int count, long writtenAtMillis)
    {
        if (Live == 0)
            (_firstLive, WrittenAtMillis) = (first, writtenAtMillis);
        else
            AddShared(SummaryPath.SharedBytes(_lastLive.Span, first.Span), count: 1);
        (_lastLive, WrittenAtMillis) = (last, Math.Max(WrittenAtMillis, writtenAtMillis));
        Live += count;
    }

    private void AddShared(int bytes, int count)
    {
        if (_sharedMinCount == 0 || bytes < _sharedBytesMin)
            (_sharedBytesMin, _sharedMinCount) = (bytes, count);
        else if (bytes == _sharedBytesMin)
            _sharedMinCount += count;
    }

    private void Classify(VersionedValue entry)
    {
        var path = new EntryPath(entry.Path.Span);
        while (path.TryDescend())
        {
            Kinds |= path.IsScore ? EntryKinds.Score : EntryKinds.None;
            if (path.Container != Part.List && !entry.Content.IsTombstone && !BinaryText.IsEncoded(path.Name))
                ForeignNameAt = (int)Least(ForeignNameAt, path.ContainerBytes);
        }

        switch (path.Part == Part.Counter ? path.InnerPart : path.Part)
        {
            case Part.Position: Kinds |= EntryKinds.Position; break;
            case Part.Totals: Kinds |= entry.IsOrdered ? EntryKinds.OrderedTotal : EntryKinds.UnorderedTotal; break;
            case Part.Expiry:
                Kinds |= path.SlotBytes > 0 ? EntryKinds.InnerExpiry : EntryKinds.None;
                FirstExpiryMillis = Least(FirstExpiryMillis, entry.Content.ExpiresAtMillis);
                break;
            case Part.UpdateIds or Part.Increments:
                Kinds |= EntryKinds.UpdateId;
                OldestIdMillis = Least(OldestIdMillis, Math.Max(1, entry.Content.WrittenAtMillis));
                break;
            case Part.Resets:
                (Kinds, Resets) = (Kinds | EntryKinds.Reset, Resets + 1);
                OldestResetMillis = Least(OldestResetMillis, Math.Max(1, entry.Content.WrittenAtMillis));
                break;
            default: break; // No search looks for the other kinds.
        }
    }
}
