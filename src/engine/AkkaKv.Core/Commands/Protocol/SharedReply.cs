using System.Buffers;
using System.Runtime.InteropServices;

namespace AkkaKv.Commands.Protocol;

/// <summary>The bytes of a reply around a large value, which stays where the store has it.</summary>
/// <remarks>
/// A connection sends the three parts. Other code sees ordinary memory, whose first use joins them. Invariant: the value never changes.
/// </remarks>
internal sealed class SharedReply : MemoryManager<byte>
{
    // A smaller value is cheaper to copy than to send by itself.
    private const int CopiedBytesMax = 64 << 10;

    private SharedReply(ReadOnlyMemory<byte>[] parts) => Parts = parts;

    /// <summary>The start of the reply with its whole first line, the value, and the rest.</summary>
    public ReadOnlyMemory<byte>[] Parts { get; }

    private int Length => Parts[0].Length + Parts[1].Length + Parts[2].Length;

    private byte[] Whole => field ??= [.. Parts[0].Span, .. Parts[1].Span, .. Parts[2].Span];

    public static Reply Around(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> end) =>
        new(value.Length <= CopiedBytesMax
            ? (byte[])[.. start.Span, .. value.Span, .. end.Span]
            : new SharedReply([start, value, end]).CreateMemory(start.Length + value.Length + end.Length));

    /// <returns>Null for any other reply, and for a slice.</returns>
    public static SharedReply? Of(Reply reply) =>
        reply.Bytes.Length > CopiedBytesMax && MemoryMarshal.TryGetMemoryManager(reply.Bytes, out SharedReply? shared)
        && shared.Length == reply.Bytes.Length ? shared : null;

    public override Span<byte> GetSpan() => Whole;

    public override MemoryHandle Pin(int elementIndex = 0) => Whole.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
    }
}
