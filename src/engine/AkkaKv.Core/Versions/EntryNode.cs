using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A node of an <see cref="EntryTree"/>: facts about its entries, and its content, which may be on the disk.</summary>
/// <remarks>Its entries never change. Invariant: the content is unloaded only when all facts are known.</remarks>
internal sealed class EntryNode
{
    private const int HeightMax = 63;

    // Above all paths of format level 2, also with the prefix of an index. Of a longer last path, a saved node keeps only the start.
    private const int WholePathBytesMax = SiblingSetCodec.ShortPathBytesMax + 64;
    private const int CutPathBytes = 512;
    private const int CutFlag = HeightMax + 1;

    private VersionedValue[]? _entries;
    private EntryNode[]? _children;
    private IPageSource? _source;
    private RangeSummary _summary;
    private DotBounds[]? _dots;
    private ulong? _digest;
    private EntryName _last;
    private bool _isLastCut;

    public EntryNode(VersionedValue[] entries)
    {
        (_entries, Count, _last) = (entries, entries.Length, entries is [.., var last] ? EntryName.Of(last) : default);
        foreach (VersionedValue entry in entries)
            Bytes += BytesOf(entry);
    }

    /// <summary>A leaf whose sums follow from those of an earlier one, which spares a pass through its entries.</summary>
    public EntryNode(VersionedValue[] entries, LeafSums sums)
    {
        (_entries, Count, _last) = (entries, entries.Length, entries is [.., var last] ? EntryName.Of(last) : default);
        (Bytes, _digest) = (sums.Bytes, sums.Digest);
    }

    public EntryNode(EntryNode[] children)
    {
        (_children, Height, _last, _isLastCut) = (children, children[0].Height + 1, children[^1]._last, children[^1]._isLastCut);
        foreach (EntryNode child in children)
            (Count, Bytes) = (Count + child.Count, Bytes + child.Bytes);
    }

    /// <summary>Reads the bytes of <see cref="WriteReference"/>.</summary>
    public EntryNode(ref ByteReader input, IPageSource source)
    {
        (_source, _digest, Page, IsSaved) = (source, input.UInt64(), input.UInt64(), true);
        int height = input.Count(HeightMax | CutFlag);
        (Height, _isLastCut, Bytes) = (height & HeightMax, height >= CutFlag, (long)input.VarInt());
        _dots = new DotBounds[input.Count(VersionVector.WritersMax)];
        foreach (ref DotBounds dots in _dots.AsSpan())
            dots = new DotBounds(input.UInt64(), input.VarInt(), input.VarInt());
        _summary = RangeSummary.Read(ref input);
        (Count, _last) = (_summary.Count, EntryName.Read(ref input));
    }

    /// <summary>0 for a leaf.</summary>
    public int Height { get; }

    public int Count { get; }

    /// <summary>About the encoded size of its entries.</summary>
    public long Bytes { get; }

    /// <summary>It reads the last leaf if the name is long, so a search uses <see cref="LastFor"/>.</summary>
    public EntryName Last => !_isLastCut ? _last : Height == 0 ? EntryName.Of(Entries[^1]) : Children[^1].Last;

    /// <summary>The bytes of <see cref="Last"/> that a reference to it has.</summary>
    public int LastBytes => IsLastLong ? CutPathBytes : _last.Path.Length;

    /// <summary>The number of its page; 0 until the page is written.</summary>
    public ulong Page { get; set; }

    /// <summary>Its page and all pages below it are durable.</summary>
    public bool IsSaved { get; private set; }

    /// <summary>The page of an unloaded node that is not saved yet; else empty.</summary>
    public ReadOnlyMemory<byte> Packed { get; private set; }

    /// <summary>Set by each use of the content, and cleared by the cache.</summary>
    public bool WasUsed { get; set; }

    public VersionedValue[] Entries => Loaded()._entries!;

    public EntryNode[] Children => Loaded()._children!;

    /// <summary>The sum of the hashes of its entries, which does not depend on the shape of the tree.</summary>
    public ulong Digest => _digest ??= SumOfHashes();

    public LeafSums Sums => new(Bytes, _digest);

    public ReadOnlySpan<DotBounds> Dots => _dots ??= BoundsOfDots();

    public ref readonly RangeSummary Summary
    {
        get
        {
            if (_summary.Count != Count)
                _summary = Summarize();
            return ref _summary;
        }
    }

    public bool IsLastLong => _isLastCut || _last.Path.Length > WholePathBytesMax;

    public static int BytesOf(VersionedValue entry) => RangeSummary.EntryOverheadBytes + entry.Path.Length + entry.Content.Payload.Length;

    public static ulong HashOf(VersionedValue entry)
    {
        ulong name = StableHash.Of(entry.Path.Span, entry.Dot.Writer) + entry.Dot.Counter;
        return StableHash.Of(entry.Content.Payload.Span, name ^ ulong.RotateLeft((ulong)entry.Content.ExpiresAtMillis, 20));
    }

    /// <summary>A name that compares with this path as <see cref="Last"/> does.</summary>
    public EntryName LastFor(ReadOnlySpan<byte> path) => _isLastCut && path.StartsWith(_last.Path.Span) ? Last : _last;

    /// <summary>True when both are known to have the same entries.</summary>
    public bool IsSameAs(EntryNode other) => this == other || (_digest is not null && _digest == other._digest && Count == other.Count);

    public void WriteReference(ref ByteWriter output)
    {
        output.UInt64(Digest);
        output.UInt64(Page);
        output.VarInt((ulong)(Height + (IsLastLong ? CutFlag : 0)));
        output.VarInt((ulong)Bytes);
        output.VarInt((ulong)Dots.Length);
        foreach (DotBounds dots in Dots)
        {
            output.UInt64(dots.Writer);
            output.VarInt(dots.Min);
            output.VarInt(dots.Max);
        }

        Summary.Write(ref output);
        new EntryName(_last.Path[..LastBytes], _last.Dot).Write(ref output);
    }

    /// <summary>Its page. The children must have their numbers.</summary>
    public ReadOnlyMemory<byte> Encode() => !Packed.IsEmpty ? Packed : Height == 0 ? PageCodec.Encode(Entries) : PageCodec.Encode(Children);

    /// <returns>False when the bytes are not its page.</returns>
    public bool Decode(ReadOnlyMemory<byte> page)
    {
        if (Height == 0 && PageCodec.DecodeEntries(page) is { } entries && entries.Length == Count)
            _entries = entries;
        else if (Height > 0 && PageCodec.DecodeChildren(page, _source!) is { } children && children.Sum(static one => one.Count) == Count)
            _children = children;
        return _entries is not null || _children is not null;
    }

    /// <summary>Keeps a leaf as its page, which takes a tenth of the memory.</summary>
    public void Pack(IPageSource source)
    {
        Packed = Encode().ToArray();
        Detach(source);
    }

    public void BecomeSaved(IPageSource source)
    {
        Detach(source);
        (IsSaved, Packed) = (true, default);
    }

    public void Unload() => (_entries, _children) = (null, null);

    // The paths are views of pages and messages, which they would keep in memory.
    private void Detach(IPageSource source)
    {
        (_source, _digest, _summary) = (source, Digest, Summary.Detached());
        (_last, _isLastCut) = (new EntryName(_last.Path[..LastBytes].ToArray(), _last.Dot), IsLastLong);
        _dots ??= BoundsOfDots();
        Unload();
    }

    private EntryNode Loaded()
    {
        WasUsed = _entries is not null || _children is not null;
        if (_entries is null && _children is null)
            _source!.Load(this);
        return this;
    }

    private ulong SumOfHashes()
    {
        ulong sum = 0;
        foreach (VersionedValue entry in _entries ?? [])
            sum += HashOf(entry);
        foreach (EntryNode child in _children ?? [])
            sum += child.Digest;
        return sum;
    }

    private DotBounds[] BoundsOfDots()
    {
        DotBounds[] all = [];
        foreach (VersionedValue entry in _entries ?? [])
            new DotBounds(entry.Dot.Writer, entry.Dot.Counter, entry.Dot.Counter).AddTo(ref all);
        foreach (EntryNode child in _children ?? [])
        {
            foreach (DotBounds dots in child.Dots)
                dots.AddTo(ref all);
        }

        return all;
    }

    private RangeSummary Summarize()
    {
        RangeSummary summary = default;
        foreach (VersionedValue entry in _entries ?? [])
            summary.Add(entry);
        foreach (EntryNode child in _children ?? [])
            summary.Add(in child.Summary);
        return summary;
    }
}
