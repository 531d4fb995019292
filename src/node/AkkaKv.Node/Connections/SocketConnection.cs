using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using AkkaKv.Serving;

namespace AkkaKv.Node.Connections;

/// <summary>A connected socket, read by an event loop or by the runtime's own thread.</summary>
internal sealed class SocketConnection(Socket socket) : IConnection
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ISocketReadiness? _readiness;
    private bool _wasFilled;

    /// <summary>The address at the other end; null when the socket does not know it.</summary>
    public IPAddress? Address { get; } = socket.RemoteEndPoint is IPEndPoint remote ? Plain(remote.Address) : null;

    /// <summary>Completes when this side closes the connection.</summary>
    public Task Closed => _closed.Task;

    /// <summary>The loop that waits for the bytes; with null, the runtime's own thread does.</summary>
    public ISocketReadiness? Readiness
    {
        get => _readiness;
        set => _readiness = value;
    }

    /// <summary>The address in one form: a socket for both protocols shows those of version 4 as addresses of version 6.</summary>
    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Whether an exception only means that a connection has ended.</summary>
    public static bool IsEnd(Exception cause) =>
        cause is SocketException or ObjectDisposedException or IOException or OperationCanceledException;

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _readiness is { } loop ? ReceiveAsync(loop, buffer, cancellation) : socket.ReceiveAsync(buffer, SocketFlags.None, cancellation);

    public ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        socket.SendAsync(bytes, SocketFlags.None, cancellation);

    public void Close()
    {
        _closed.TrySetResult();
        _readiness?.Dispose();
        socket.Dispose();
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<int> ReceiveAsync(ISocketReadiness loop, Memory<byte> buffer, CancellationToken cancellation)
    {
        // One buffer in each turn would be too little for a peer, which carries the work of many clients.
        if (!(_wasFilled && socket.Available > 0))
            await loop.WaitAsync();
        int received = await socket.ReceiveAsync(buffer, SocketFlags.None, cancellation);
        _wasFilled = received == buffer.Length;
        return received;
    }
}
