using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;

namespace AkkaKv.Node.Legacy;

/// <summary>Pulls and batches in calls of the relay. Each begins with the version. Decoding returns null for other bytes.</summary>
internal static class EventCodec
{
    // No call of a facade and no reply of one begins with this byte.
    private const byte Version = 1;
    private const int TextBytesMax = 256;

    public static ReadOnlyMemory<byte> EncodePull(LogPosition position) => Begin(position).Written;

    public static LogPosition? DecodePull(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        return input.Byte() == Version && ReadPosition(ref input) is var position && input.IsComplete ? position : null;
    }

    public static ReadOnlyMemory<byte> Encode(EventBatch batch)
    {
        ByteWriter output = Begin(batch.Start);
        output.VarInt(batch.Head);
        foreach (KeyEvent one in batch.Events)
        {
            output.VarInt((ulong)one.Kind);
            output.VarInt(one.IsIndeterminate ? 1UL : 0);
            output.Text(one.Key!.Bucket);
            output.Block(one.Key.Name.Span);
            output.Text(one.Tag ?? "");
            output.Block(one.Context is null ? default : one.Context.Token.Span);
        }

        return output.Written;
    }

    public static EventBatch? DecodeBatch(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        if (input.Byte() != Version)
            return null;
        (LogPosition start, ulong head, List<KeyEvent> events) = (ReadPosition(ref input), input.VarInt(), []);
        while (input is { Left: > 0, Failed: false })
        {
            // Copies, so that one event does not keep the whole batch in memory.
            (var kind, bool isIndeterminate) = ((KeyEventKind)input.Count((int)KeyEventKind.Delete), input.Count(1) == 1);
            var key = new EntryKey(input.Text(EntryKey.BucketCharsMax), input.Block(ushort.MaxValue).ToArray());
            (string tag, byte[] token) = (input.Text(TextBytesMax), input.Block(CausalContext.TokenBytesMax).ToArray());
            events.Add(new(kind, key, tag is "" ? null : tag, token is [] ? null : new(token)) { IsIndeterminate = isIndeterminate });
        }

        return input.IsComplete ? new EventBatch(start, head, events) : null;
    }

    private static ByteWriter Begin(LogPosition position)
    {
        var output = new ByteWriter(256);
        output.Byte(Version);
        output.UInt64(position.Log);
        output.VarInt(position.Next);
        return output;
    }

    private static LogPosition ReadPosition(ref ByteReader input) => new(input.UInt64(), input.VarInt());
}
