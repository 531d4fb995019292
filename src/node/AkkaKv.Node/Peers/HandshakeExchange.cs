using AkkaKv.Node.Connections;
using AkkaKv.Wire.Frames;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>Exchanges the handshakes on a new connection.</summary>
internal static class HandshakeExchange
{
    public static async Task SendAsync(IConnection connection, Action<FrameBuffer> write, CancellationToken cancellation)
    {
        using var output = new FrameBuffer(HandshakeCodec.BodyBytesMax);
        write(output);
        for (ReadOnlyMemory<byte> rest = output.Written; !rest.IsEmpty;)
            rest = rest[await connection.SendAsync(rest, cancellation)..];
    }

    /// <summary>Reads one handshake. Later bytes stay in the buffer.</summary>
    /// <exception cref="Wire.WireFormatException">The bytes are not a handshake, or the other side closed the connection.</exception>
    public static async Task<T> ReceiveAsync<T>(
        IConnection connection, ReceiveBuffer buffer, Func<ReadOnlySpan<byte>, T> read, CancellationToken cancellation)
    {
        int needed;
        while (!HandshakeCodec.TryFind(buffer.Unread, out needed))
        {
            if (!await buffer.FillAsync(connection, needed, cancellation))
            {
                string advice = connection is TlsConnection ? " If it refuses this node's certificate, its log has the reason." : "";
                throw new Wire.WireFormatException($"The peer closed the connection during the handshake.{advice}");
            }
        }

        T words = read(buffer.Unread[..needed]);
        buffer.Consume(needed);
        return words;
    }
}
