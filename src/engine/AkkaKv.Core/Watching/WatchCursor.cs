using System.Buffers.Text;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>A watcher's position in the log of each member.</summary>
/// <param name="Epoch">The epoch of these members.</param>
/// <param name="Positions">Ordered by name.</param>
public sealed record WatchCursor(ulong Epoch, IReadOnlyList<(NodeId Node, LogPosition Position)> Positions)
{
    private const byte Version = 1;
    private const int NameBytesMax = 1024;

    /// <returns>Null for a text that is no cursor.</returns>
    public static WatchCursor? Decode(string text)
    {
        byte[] bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        var input = new ByteReader(bytes);
        if (input.Byte() != Version)
            return null;
        ulong epoch = input.VarInt();
        var positions = new List<(NodeId Node, LogPosition Position)>();
        while (input is { Left: > sizeof(ulong), Failed: false })
            positions.Add((new NodeId(input.Text(NameBytesMax)), new LogPosition(input.UInt64(), input.VarInt())));

        // Earlier releases write the members in any order.
        return input.UInt64() is var sum && input.IsComplete && sum == StableHash.Of(bytes.AsSpan(..^sizeof(ulong)))
            ? new WatchCursor(epoch, [.. positions.OrderBy(static one => one.Node)])
            : null;
    }

    /// <summary>The text has a checksum: a damaged position would skip events silently.</summary>
    public string Encode()
    {
        var output = new ByteWriter(128);
        output.Byte(Version);
        output.VarInt(Epoch);
        foreach ((NodeId node, LogPosition position) in Positions)
        {
            output.Text(node.Name);
            output.UInt64(position.Log);
            output.VarInt(position.Next);
        }

        output.UInt64(StableHash.Of(output.Written.Span));
        return Base64Url.EncodeToString(output.Written.Span);
    }
}
