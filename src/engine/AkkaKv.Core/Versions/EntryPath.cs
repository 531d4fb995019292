using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>Walks a path from the root, slot by slot. A malformed path, which only a faulty peer sends, ends early.</summary>
/// <remarks>A path is a sequence of names, each preceded by its length. In a slot, the next name is a <see cref="Part"/>.</remarks>
internal ref struct EntryPath(ReadOnlySpan<byte> path)
{
    /// <summary>A part with its length.</summary>
    public const int PartBytes = 2;

    private const byte MoreBit = 0x80;

    private readonly ReadOnlySpan<byte> _path = path;

    /// <summary>The length of the path of the present slot, or member of a set.</summary>
    public int SlotBytes { get; private set; }

    /// <summary>The length of the path of the container that holds it.</summary>
    public int ContainerBytes { get; private set; }

    public Part Container { get; private set; }

    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The slot holds the score of a member of a sorted set.</summary>
    public bool IsScore { get; private set; }

    /// <summary>The part of the slot that the path leads into; the default for none.</summary>
    public readonly Part Part => PartAt(SlotBytes);

    /// <summary>The part below <see cref="Part"/>, for a counter.</summary>
    public readonly Part InnerPart => PartAt(SlotBytes + PartBytes);

    /// <summary>The path leads to the id of an increment that the index covers.</summary>
    public readonly bool IsIncrement => Part == Part.Counter && InnerPart == Part.Increments;

    /// <summary>The bounds of the name whose length is at an offset. The end lies past a malformed path.</summary>
    public static (int Start, int End) NameAt(ReadOnlySpan<byte> path, int at)
    {
        if (at < path.Length && path[at] < MoreBit)
            return (at + 1, at + 1 + path[at]);
        return path[Math.Min(at, path.Length)..] switch
        {
            [var low, > 0 and < MoreBit and var high, ..] => (at + 2, at + 2 + low - MoreBit + (high << 7)),
            [var low, >= MoreBit and var middle, > 0 and < MoreBit and var high, ..] =>
                (at + 3, at + 3 + low - MoreBit + ((middle - MoreBit) << 7) + (high << 14)),
            [var low, >= MoreBit and var middle, >= MoreBit and var high, > 0 and < MoreBit and var top, ..] =>
                (at + 4, at + 4 + low - MoreBit + ((middle - MoreBit) << 7) + ((high - MoreBit) << 14) + (top << 21)),
            _ => (at, int.MaxValue),
        };
    }

    public static ReadOnlyMemory<byte> Join(ReadOnlySpan<byte> path, ReadOnlySpan<byte> name)
    {
        var joined = new ByteWriter(path.Length + name.Length + 4);
        joined.Bytes(path);
        joined.Block(name);
        return joined.Written;
    }

    /// <summary>The innermost slot of a path.</summary>
    public static EntryPath EndOf(ReadOnlySpan<byte> path)
    {
        var end = new EntryPath(path);
        for (bool hasMore = true; hasMore;)
            hasMore = end.TryDescend();
        return end;
    }

    /// <returns>False when the path ends in the present slot.</returns>
    public bool TryDescend()
    {
        Part part = Part;
        (int start, int end) = NameAt(_path, SlotBytes + PartBytes);
        if (part is not (Part.Map or Part.List or Part.Set) || end > _path.Length)
            return false;
        IsScore = part == Part.Map && Container == Part.Map && Name.SequenceEqual(CollectionReader.SortedName);
        (Container, ContainerBytes, SlotBytes) = (part, SlotBytes + PartBytes, end);
        Name = _path[start..end];
        return true;
    }

    private readonly Part PartAt(int at) => at + 1 < _path.Length && _path[at] == 1 ? (Part)_path[at + 1] : default;
}
