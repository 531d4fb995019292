using System.Buffers.Binary;
using System.Numerics;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Unique positions in a list, whose order is that of their bytes. Concurrent runs of insertions do not interleave.</summary>
/// <remarks>
/// A position is the path to a node in the tree of Fugue, so a removed element needs no tombstone. It is a sequence of levels, each
/// followed by a side: left or right before a child, and self at the end. A level is a writer and two numbers that grow with each of its
/// insertions. Below a left side they are inverted, so that later ones come first. A run of one writer needs only one level: a sibling with
/// newer numbers represents the outermost child. Sources: Weidner and Kleppmann, "The Art of the Fugue", 2023; Weidner, "Position
/// strings", 2023.
/// </remarks>
internal static class ListPosition
{
    private const byte Left = 0;
    private const byte Self = 1;
    private const byte Right = 2;
    private const byte Forward = 0x80;
    private const int WriterBytes = sizeof(ulong);

    // Past this, an end of the list starts again nearer to the root. Otherwise a queue would get a level with each change of its writer.
    private const int LevelsAtEndMax = 16;

    /// <param name="left">The position before; empty at the start of the list.</param>
    /// <param name="right">The position after; empty at its end.</param>
    /// <param name="sequence">Grows with each position of one dot.</param>
    public static ReadOnlyMemory<byte> Between(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, Dot dot, ulong sequence)
    {
        if (left.IsEmpty && right.IsEmpty)
            return Make([], Right, dot, sequence);
        byte side = !right.IsEmpty && (left.IsEmpty || IsAncestor(left, right)) ? Left : Right;
        ReadOnlySpan<byte> parent = side == Left ? right : left;
        List<int> starts = LevelsOf(parent);
        if (starts.Count > 0 && SideAbove(parent, starts[^1]) == side && WriterAt(parent, starts[^1]) == dot.Writer)
            return Make(Above(parent, starts[^1]), side, dot, sequence);

        // No ordered write is concurrent with another, so these need no levels to keep their runs apart.
        bool shortens = starts.Count >= LevelsAtEndMax
            || (dot.Writer == OrderBallot.Writer && starts.Count > 1 && WriterAt(parent, starts[^1]) == dot.Writer);
        for (int level = 0; shortens && (left.IsEmpty || right.IsEmpty) && level < starts.Count; level++)
        {
            ReadOnlyMemory<byte> shorter = Make(Above(parent, starts[level]), level == 0 ? Right : side, dot, sequence);
            if (shorter.Span.SequenceCompareTo(parent) < 0 == (side == Left))
                return shorter;
        }

        return Make(parent[..^1], side, dot, sequence);
    }

    private static bool IsAncestor(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (right.StartsWith(left[..^1]))
            return true;
        return LevelsOf(left) is [.., int last] && SideAbove(left, last) == Right && right.StartsWith(left[..(last + WriterBytes)]);
    }

    // Ends at the first malformed level, which only a faulty peer sends.
    private static List<int> LevelsOf(ReadOnlySpan<byte> position)
    {
        var starts = new List<int>();
        for (int start = 0; EndOf(position, start) < position.Length; start = EndOf(position, start) + 1)
            starts.Add(start);
        return starts;
    }

    private static int EndOf(ReadOnlySpan<byte> position, int start) => AfterNumber(position, AfterNumber(position, start + WriterBytes));

    private static int AfterNumber(ReadOnlySpan<byte> position, int at) =>
        at < position.Length ? at + 1 + ((position[at] >= Forward ? position[at] : ~position[at]) & 0x0F) : at;

    private static byte SideAbove(ReadOnlySpan<byte> position, int start) => start == 0 ? Right : position[start - 1];

    private static ReadOnlySpan<byte> Above(ReadOnlySpan<byte> position, int start) => position[..Math.Max(0, start - 1)];

    private static ulong WriterAt(ReadOnlySpan<byte> position, int start) => BinaryPrimitives.ReadUInt64LittleEndian(position[start..]);

    /// <param name="parent">Its levels without the last side; empty for the root.</param>
    private static ReadOnlyMemory<byte> Make(ReadOnlySpan<byte> parent, byte side, Dot dot, ulong sequence)
    {
        var position = new ByteWriter(parent.Length + 20);
        position.Bytes(parent);
        if (!parent.IsEmpty)
            position.Byte(side);
        position.UInt64(dot.Writer);

        // Positions of one length are quicker to search, so a leader gives 0 a byte too.
        ulong padding = dot.Writer == OrderBallot.Writer ? 1UL : 0;
        foreach (ulong number in (ReadOnlySpan<ulong>)[dot.Counter, sequence])
        {
            int inversion = side == Left ? 0xFF : 0, length = (71 - BitOperations.LeadingZeroCount(number | padding)) / 8;
            position.Byte((byte)((Forward + length) ^ inversion));
            while (length-- > 0)
                position.Byte((byte)((byte)(number >> (8 * length)) ^ inversion));
        }

        position.Byte(Self);
        return position.Written;
    }
}
