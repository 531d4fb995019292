using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace AkkaKv.Commands.Values;

/// <summary>A string as an earlier one and the runs of bytes that were written over it. See ADR 114.</summary>
/// <remarks>
/// Other code sees only its memory. The length of that costs nothing; the first use of its span builds the whole string.
/// A run is an offset and a length (4 bytes each, little-endian), and its bytes. Later runs cover earlier ones, and the origin counts
/// as followed by zeros. Invariants: all runs lie within the string, and its bytes never change, so any thread may read them.
/// </remarks>
internal sealed class EditedString : MemoryManager<byte>
{
    public const int RunHeaderBytes = 8;

    private readonly ReadOnlyMemory<byte> _origin;
    private readonly byte[] _runs;
    private readonly int _length;
    private volatile byte[]? _whole;

    private EditedString(ReadOnlyMemory<byte> origin, byte[] runs, int length) => (_origin, _runs, _length) = (origin, runs, length);

    /// <summary>The most memory that it keeps alive.</summary>
    public long MemoryBytes => (long)_origin.Length + _runs.Length + _length;

    private byte[] Whole => _whole ??= Build(0, _length);

    /// <summary>Bounds the runs over a string, and its growth by a patch. A reader reserves its memory by the earlier size.</summary>
    public static int RunBytesMaxOf(int length) => length / 4;

    /// <returns>Null for any other memory, and for a slice.</returns>
    public static EditedString? Of(ReadOnlyMemory<byte> text) =>
        MemoryMarshal.TryGetMemoryManager(text, out EditedString? edited) && edited._length == text.Length ? edited : null;

    /// <summary>The bytes that the making and the use of a string have gone through.</summary>
    public static int WorkBytesOf(ReadOnlyMemory<byte> text) => Of(text) is { _whole: null } edited ? edited._runs.Length : text.Length;

    public static byte[] RunOf(int offset, ReadOnlySpan<byte> bytes)
    {
        var run = new byte[RunHeaderBytes + bytes.Length];
        BinaryPrimitives.WriteInt32LittleEndian(run, offset);
        BinaryPrimitives.WriteInt32LittleEndian(run.AsSpan(sizeof(int)), bytes.Length);
        bytes.CopyTo(run.AsSpan(RunHeaderBytes));
        return run;
    }

    /// <summary>True when runs from a peer or a disk are complete, and lie within a string of this length.</summary>
    public static bool AreValid(ReadOnlySpan<byte> runs, int length)
    {
        while (runs.Length >= RunHeaderBytes && HeaderOf(runs) is ( >= 0 and var offset, >= 0 and var count)
            && count <= Math.Min(runs.Length - RunHeaderBytes, length - offset))
            runs = runs[(RunHeaderBytes + count)..];
        return runs.IsEmpty;
    }

    /// <summary>A string after valid runs.</summary>
    /// <param name="length">At least that of the string.</param>
    public static ReadOnlyMemory<byte> With(ReadOnlyMemory<byte> text, ReadOnlySpan<byte> runs, int length)
    {
        if (runs.IsEmpty && length == text.Length)
            return text;
        EditedString next = Of(text) switch
        {
            { _whole: { } whole } => new(whole, runs.ToArray(), length),
            { } edited => new(edited._origin, [.. edited._runs, .. runs], length),
            null => new(text, runs.ToArray(), length),
        };
        return next._runs.Length > RunBytesMaxOf(next._origin.Length) ? next.Whole : next.CreateMemory(length);
    }

    /// <summary>Finds the runs that have made one string of another. It reads neither.</summary>
    /// <returns>False when only a comparison can tell.</returns>
    public static bool TryGetRuns(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after, out ReadOnlySpan<byte> runs)
    {
        runs = [];
        if (Of(after) is not { } later || after.Length < before.Length)
            return before.Equals(after);
        EditedString? earlier = Of(before);
        if (later._origin.Equals(earlier?._whole ?? before))
            runs = later._runs;
        else if (earlier is not null && earlier._origin.Equals(later._origin) && later._runs.StartsWith(earlier._runs))
            runs = later._runs.AsSpan(earlier._runs.Length);
        else
            return false;
        return true;
    }

    /// <summary>A copy of a part of any string, which counts as followed by zeros. It does not build the whole one.</summary>
    public static byte[] Read(ReadOnlyMemory<byte> text, int start, int count) =>
        Of(text) is { _whole: null } edited ? edited.Build(start, count) : PartOf(text.Span, start, count);

    /// <summary>As <see cref="Read"/>, for single bytes at ascending offsets. It goes through the runs once.</summary>
    public static byte[] ReadAt(ReadOnlyMemory<byte> text, int[] offsets)
    {
        EditedString? edited = Of(text) is { _whole: null } unbuilt ? unbuilt : null;
        ReadOnlySpan<byte> origin = (edited?._origin ?? text).Span;
        var found = new byte[offsets.Length];
        for (int at = 0; at < found.Length && offsets[at] < origin.Length; at++)
            found[at] = origin[offsets[at]];
        for (ReadOnlySpan<byte> rest = edited?._runs; !rest.IsEmpty;)
        {
            (int offset, int count) = HeaderOf(rest);
            int first = Array.BinarySearch(offsets, offset);
            for (int at = first < 0 ? ~first : first; at < found.Length && offsets[at] < offset + count; at++)
                found[at] = rest[RunHeaderBytes + offsets[at] - offset];
            rest = rest[(RunHeaderBytes + count)..];
        }

        return found;
    }

    /// <summary>Writes the runs into the origin itself, if that lies in a buffer of the caller and has the same length.</summary>
    /// <returns>The same string. Other views of the origin must not be used afterwards.</returns>
    public static ReadOnlyMemory<byte> BuildWithin(ReadOnlyMemory<byte> text, Span<byte> buffer)
    {
        if (Of(text) is not { } edited || edited._origin.Length != text.Length || !buffer.Overlaps(edited._origin.Span, out int at))
            return text;
        edited.WriteRuns(buffer.Slice(at, text.Length), start: 0);
        return edited._origin;
    }

    public override Span<byte> GetSpan() => Whole;

    public override MemoryHandle Pin(int elementIndex = 0) => Whole.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
    }

    protected override bool TryGetArray(out ArraySegment<byte> segment)
    {
        segment = Whole;
        return true;
    }

    protected override void Dispose(bool disposing)
    {
    }

    private static (int Offset, int Count) HeaderOf(ReadOnlySpan<byte> run) =>
        (BinaryPrimitives.ReadInt32LittleEndian(run), BinaryPrimitives.ReadInt32LittleEndian(run[sizeof(int)..]));

    private static byte[] PartOf(ReadOnlySpan<byte> text, int start, int count)
    {
        byte[] part = GC.AllocateUninitializedArray<byte>(count);
        ReadOnlySpan<byte> present = text[Math.Min(start, text.Length)..Math.Min(start + count, text.Length)];
        present.CopyTo(part);
        part.AsSpan(present.Length).Clear();
        return part;
    }

    private byte[] Build(int start, int count)
    {
        byte[] part = PartOf(_origin.Span, start, count);
        WriteRuns(part, start);
        return part;
    }

    private void WriteRuns(Span<byte> part, int start)
    {
        for (ReadOnlySpan<byte> rest = _runs; !rest.IsEmpty;)
        {
            (int offset, int count) = HeaderOf(rest);
            (int first, int end) = (Math.Max(offset, start), Math.Min(offset + count, start + part.Length));
            if (first < end)
                rest.Slice(RunHeaderBytes + first - offset, end - first).CopyTo(part[(first - start)..]);
            rest = rest[(RunHeaderBytes + count)..];
        }
    }
}
