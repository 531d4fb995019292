using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The values that the writes of one layer have removed from the other. See <see cref="Layers"/>.</summary>
/// <remarks>A mask is a tombstone under a reserved path, which sorts last. Its payload has the dot and the path of each value.</remarks>
internal readonly struct Masks
{
    private const byte PathByte = 0xFF;

    private static readonly byte[] MaskPath = [PathByte];

    // The removed entry may be that of a deposed primary. The earlier one that it had replaced must not return then.
    private static readonly Comparer<VersionedValue> ByPlace = Comparer<VersionedValue>.Create(static (left, right) =>
        left is { IsOrdered: true, Path.IsEmpty: false } && right.IsOrdered
            ? left.Path.Span.SequenceCompareTo(right.Path.Span)
            : VersionedValue.Compare(left, right));

    private readonly SortedSet<VersionedValue>? _masked;

    /// <summary>Reads the masks among sorted values.</summary>
    public Masks(ReadOnlySpan<VersionedValue> values)
    {
        for (int at = values.Length - 1; at >= 0 && IsMask(values[at]); at--)
        {
            _masked ??= new SortedSet<VersionedValue>(ByPlace);
            var input = new ByteReader(values[at].Content.Payload);
            while (input is { Left: > 0, Failed: false })
            {
                var value = values[at] with { Dot = new Dot(input.UInt64(), input.VarInt()), Path = input.Block(int.MaxValue) };
                if (!Cover(value))
                    _masked.Remove(value);
                _masked.Add(value);
            }
        }
    }

    public bool IsEmpty => _masked is null;

    public static bool IsMask(VersionedValue value) => value.Path.Span is [PathByte];

    /// <summary>The mask by which a write removes these values.</summary>
    public static VersionedValue Of(Dot write, List<VersionedValue> removed)
    {
        var output = new ByteWriter(removed.Count * 32);
        foreach (VersionedValue value in removed)
        {
            output.UInt64(value.Dot.Writer);
            output.VarInt(value.Dot.Counter);
            output.Block(value.Path.Span);
        }

        return new VersionedValue(write, new ValueContent(output.Written, null, 0, IsTombstone: true)) { Path = MaskPath };
    }

    public bool Cover(VersionedValue value) =>
        _masked is not null && _masked.TryGetValue(value, out VersionedValue? masked) && value.Dot <= masked.Dot;
}
