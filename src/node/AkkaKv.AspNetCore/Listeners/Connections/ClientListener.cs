using System.Buffers;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace AkkaKv.Listeners.Connections;

/// <summary>
/// Accepts clients within the limits. While the process is short of descriptors, they wait in the queue of the system. The web server's
/// own listener would try again without a pause.
/// </summary>
/// <param name="listening">The socket that listens.</param>
/// <param name="poller">The node's event loops; null until they run.</param>
/// <param name="pool">The memory in which the web server writes responses. The shared pool, its default, returns empty blocks.</param>
/// <param name="table">The limits.</param>
/// <param name="clock">Measures the pauses.</param>
internal sealed class ClientListener(
    Socket listening, Func<ISocketPoller?> poller, MemoryPool<byte> pool, ConnectionTable table, TimeProvider clock)
    : IConnectionListener, IMemoryPoolFeature
{
    private const int HeadBytesMax = 2 << 10;

    private static readonly TimeSpan ShortageDelay = TimeSpan.FromMilliseconds(100);

    private volatile bool isUnbound;

    /// <inheritdoc/>
    public EndPoint EndPoint { get; } = listening.LocalEndPoint!;

    /// <inheritdoc/>
    public MemoryPool<byte> MemoryPool => pool;

    /// <summary>Accepts the next client; replaced by tests.</summary>
    public Func<CancellationToken, ValueTask<Socket>> Accept { get; init; } = listening.AcceptAsync;

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket? socket = table.MustWait(LowestFreeDescriptor()) ? null : await TryAcceptAsync(cancellationToken);
            if (isUnbound)
            {
                socket?.Dispose();
                return null;
            }

            if (socket is null)
            {
                await Task.Delay(ShortageDelay, clock, cancellationToken);
                continue;
            }

            // The accept may have ended on the thread that polls all sockets. A stream of new clients must not keep that thread.
            await Task.Yield();

            // Descriptors are small numbers except on Windows, which has no such limit.
            int descriptor = OperatingSystem.IsWindows() ? 0 : (int)socket.Handle;
            bool isPastLimits;
            while ((isPastLimits = table.IsPastLimits(descriptor, out Task? place)) && place is not null && !isUnbound)
                await place.WaitAsync(ShortageDelay, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool hasRequest = isPastLimits && HasRequest(socket);
            var connection = new ClientConnection(socket, poller());
            connection.Features.Set<IMemoryPoolFeature>(this);
            if (table.TryAdd(connection, descriptor, hasRequest))
                return connection;
            connection.Abort(new ConnectionAbortedException("The node has as many connections as it may have."));
            await connection.DisposeAsync();
        }
    }

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        isUnbound = true;
        listening.Dispose();
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        pool.Dispose();
    }

    // Null when the listener was closed, and when peers or the store took the last descriptors while it waited for a client.
    private async ValueTask<Socket?> TryAcceptAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await Accept(cancellationToken);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException or ArgumentException)
        {
            // macOS throws the last for an IPv6 client that has reset its connection already.
            return null;
        }
    }

    // A client that sends only empty lines or a part of a request counts as silent.
    private static bool HasRequest(Socket socket)
    {
        Span<byte> head = stackalloc byte[HeadBytesMax];
        try
        {
            return socket.Available > 0 && head[..socket.Receive(head, SocketFlags.Peek)].TrimStart("\r\n"u8).IndexOf("\r\n\r\n"u8) >= 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static int LowestFreeDescriptor()
    {
        if (OperatingSystem.IsWindows())
            return 0;
        try
        {
            using var probe = File.OpenHandle("/dev/null");
            return (int)probe.DangerousGetHandle();
        }
        catch (IOException)
        {
            return int.MaxValue;
        }
    }
}
