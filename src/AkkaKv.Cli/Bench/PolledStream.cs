using System.Net.Sockets;

namespace AkkaKv.Cli.Bench;

/// <summary>Reads only after a poll. A read that has to wait would make the runtime watch the socket from another thread.</summary>
internal sealed class PolledStream(Socket socket, TimeSpan timeout) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>The worker's poll has found bytes, so the next read needs no poll of its own.</summary>
    public bool IsReadable { get; set; }

    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty)
            return 0;
        if (!IsReadable && !Socket.Poll(timeout, SelectMode.SelectRead))
            throw new SocketException((int)SocketError.TimedOut);
        IsReadable = false;
        return Socket.Receive(buffer);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
            buffer = buffer[Socket.Send(buffer)..];
    }
}
