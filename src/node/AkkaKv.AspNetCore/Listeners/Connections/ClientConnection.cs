using System.IO.Pipelines;
using System.Net.Sockets;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Listeners.Connections;

/// <summary>
/// A client's socket as the pipes of the web server. It differs from the web server's own connection in one point: an event loop of the
/// node waits for its bytes. See ADR 54.
/// </summary>
internal sealed class ClientConnection : DefaultConnectionContext
{
    private const int SmallReadBytes = 2 << 10;
    private const int LargeReadBytes = 32 << 10;

    // In each direction. More bytes stay with their sender.
    private const int QueuedBytesMax = 64 << 10;

    private static readonly PipeOptions Inbound = Inline(segmentBytes: 4 << 10);

    // One send takes a whole segment: a send of several allocates.
    private static readonly PipeOptions Outbound = Inline(segmentBytes: QueuedBytesMax);

    private readonly Socket socket;
    private readonly ISocketReadiness? readiness;
    private readonly Pipe received = new(Inbound);
    private readonly Pipe unsent = new(Outbound);
    private readonly SocketOutput output;
    private readonly CancellationTokenSource closed = new();
    private Exception? closedBecause;

    /// <summary>Begins to receive and to send.</summary>
    /// <param name="socket">Owned by the connection.</param>
    /// <param name="poller">With null, the runtime's own thread waits for the socket.</param>
    public ClientConnection(Socket socket, ISocketPoller? poller)
    {
        this.socket = socket;
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        socket.Blocking = false;
        output = new SocketOutput(socket, unsent.Writer);
        Transport = new Pipes(received.Reader, output);
        ConnectionClosed = closed.Token;
        readiness = poller?.Register(socket);
        Ended = Task.WhenAll(ReceiveAllAsync(), SendAllAsync());
    }

    /// <summary>No further bytes can be sent.</summary>
    public bool IsClosed => Volatile.Read(ref closedBecause) is not null;

    /// <summary>Completes when the socket is closed. <c>ConnectionClosed</c> fires when the client has closed only its half.</summary>
    public Task Ended { get; }

    /// <summary>Resets the connection, so that the client cannot take a part of a response for the whole.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        Close(abortReason);
        unsent.Reader.CancelPendingRead();
    }

    /// <summary>Sends the rest, and closes the socket.</summary>
    public override async ValueTask DisposeAsync()
    {
        await received.Reader.CompleteAsync();
        await output.CompleteAsync();
        await Ended;
        closed.Dispose();
        await base.DisposeAsync();
    }

    private async Task ReceiveAllAsync()
    {
        Exception? failure = null;
        try
        {
            for (int bytesWanted = SmallReadBytes; Volatile.Read(ref closedBecause) is null;)
            {
                // An idle connection waits here, without a buffer.
                await (readiness?.WaitAsync() ?? default);
                Memory<byte> buffer = received.Writer.GetMemory(bytesWanted);
                int count = TryReceive(buffer.Span) ?? await socket.ReceiveAsync(buffer, SocketFlags.None);
                received.Writer.Advance(count);
                if (count == 0)
                    break;
                if (await received.Writer.FlushAsync() is { IsCompleted: true } or { IsCanceled: true })
                    break;
                bytesWanted = count == buffer.Length ? LargeReadBytes : SmallReadBytes;
            }
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            failure = new ConnectionResetException(cause.Message, cause);
        }
        finally
        {
            await received.Writer.CompleteAsync(Volatile.Read(ref closedBecause) ?? failure);

            // Its callbacks take locks, so they run on the thread pool.
            await closed.CancelAsync();
        }
    }

    // The loop has usually seen bytes, and then this is cheaper than an asynchronous receive.
    private int? TryReceive(Span<byte> buffer)
    {
        if (readiness is null)
            return null;
        int count = socket.Receive(buffer, SocketFlags.None, out SocketError error);
        return error switch { SocketError.Success => count, SocketError.WouldBlock => null, _ => throw new SocketException((int)error) };
    }

    private async Task SendAllAsync()
    {
        Exception? failure = null;
        try
        {
            while (await unsent.Reader.ReadAsync() is { IsCanceled: false, Buffer: { IsEmpty: false } bytes })
            {
                int count = await socket.SendAsync(bytes.First, SocketFlags.None);
                output.OnSent(count);
                unsent.Reader.AdvanceTo(bytes.GetPosition(count));
            }
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            failure = new ConnectionResetException(cause.Message, cause);
        }
        finally
        {
            Close(failure);
            await unsent.Reader.CompleteAsync();
            received.Writer.CancelPendingFlush();
        }
    }

    /// <param name="failure">Null when all bytes were sent.</param>
    private void Close(Exception? failure)
    {
        Exception reason = failure ?? new ConnectionAbortedException("The node has closed the connection.");
        if (Interlocked.CompareExchange(ref closedBecause, reason, null) is not null)
            return;
        readiness?.Dispose();
        try
        {
            if (failure is null)
                socket.Shutdown(SocketShutdown.Both);
            else
                socket.Close(timeout: 0);
        }
        catch (SocketException)
        {
            // The client has left already.
        }

        socket.Dispose();
    }

    // The thread that reads a request also starts it, and the thread that completes the response sends it. No handler blocks.
    private static PipeOptions Inline(int segmentBytes) => new(
        readerScheduler: PipeScheduler.Inline,
        writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: QueuedBytesMax,
        resumeWriterThreshold: QueuedBytesMax / 2,
        minimumSegmentSize: segmentBytes,
        useSynchronizationContext: false);

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
