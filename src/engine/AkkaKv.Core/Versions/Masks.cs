using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The values that the writes of one layer have removed from the other. See <see cref="Layers"/>.</summary>
/// <remarks>
/// A mask is a tombstone under a reserved path. Its payload has the name of each value. An empty name introduces a long run instead: its
/// first name, its last name, and the vector that covers the masked values between them.
/// </remarks>
internal sealed class Masks
{
    /// <summary>The longest run whose values a mask names one by one.</summary>
    public const int NamedMax = 64;

    private static readonly byte[] MaskPath = [0xFF];

    private readonly List<(EntryName First, EntryName Last, VersionVector? Covered)> _runs = [];

    /// <summary>Reads the masks among some entries.</summary>
    public Masks(params IEnumerable<VersionedValue> entries)
    {
        foreach (VersionedValue mask in entries.Where(IsMask))
        {
            for (var input = new ByteReader(mask.Content.Payload); input is { Left: > 0, Failed: false };)
            {
                if (EntryName.Read(ref input) is { Dot.Counter: > 0 } name)
                    Add(name);
                else if ((EntryName.Read(ref input), EntryName.Read(ref input)) is var (first, last)
                    && SiblingSetCodec.TryReadVector(ref input, out var seen))
                    _runs.Add((first, last, seen));
            }
        }
    }

    public bool IsEmpty => _runs.Count == 0;

    public static bool IsMask(VersionedValue value) => value.Path.Span.SequenceEqual(MaskPath);

    public static RankRange RangeIn(EntryTree tree) =>
        tree.RangeOf(new EntryName(MaskPath, default), new EntryName(MaskPath, new Dot(ulong.MaxValue, ulong.MaxValue)));

    /// <summary>The masks of one layer of a tree.</summary>
    public static Masks In(EntryTree tree, DotFilter layer) => new(tree.ToArray(tree.Select([RangeIn(tree)], layer)));

    // The removed entry may be that of a deposed leader. The earlier one that it had replaced must not return then.
    public void Add(EntryName name) => _runs.Add(
        (name is { Dot.Writer: OrderBallot.Writer, Path.IsEmpty: false } ? new(name.Path, new(OrderBallot.Writer, 0)) : name, name, null));

    public void Add(IEnumerable<VersionedValue> values)
    {
        foreach (VersionedValue value in values)
            Add(EntryName.Of(value));
    }

    public void Add(EntryTree tree, RankRange run, VersionVector covered) =>
        _runs.Add((EntryName.Of(tree[run.Start]), EntryName.Of(tree[run.End - 1]), covered));

    /// <summary>Sorted entries, with the mask by which a write removes these values.</summary>
    public VersionedValue[] AddedTo(VersionedValue[] entries, Dot write)
    {
        if (IsEmpty)
            return entries;
        var output = new ByteWriter(_runs.Count * 32);
        foreach ((EntryName first, EntryName last, VersionVector? covered) in _runs)
        {
            foreach (EntryName name in covered is null ? [last] : (EntryName[])[default, first, last])
                name.Write(ref output);
            if (covered is not null)
                SiblingSetCodec.WriteVector(ref output, covered);
        }

        var mask = new VersionedValue(write, new ValueContent(output.Written, null, 0, IsTombstone: true)) { Path = MaskPath };
        return [.. entries.Append(mask).Order(VersionedValue.Order)];
    }

    public bool Cover(VersionedValue plain) => _runs.Exists(run => run.Last.Compare(plain) == 0);

    public List<RankRange> CoveredIn(EntryTree tree) => RankRange.Union(_runs.SelectMany(run => run.Covered is null
        ? [tree.RangeOf(run.First, run.Last)]
        : tree.Select([tree.RangeOf(run.First, run.Last)], new DotFilter(run.Covered, IsCovered: true))));
}
