using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;

namespace AkkaKv.Listeners.Connections;

/// <summary>Sends a small response on the thread that flushes it. Only bytes that must wait for the socket enter the queue.</summary>
/// <remarks>Invariant: bytes go directly to the socket only while the queue is empty, so they keep their order.</remarks>
/// <param name="socket">It does not block.</param>
/// <param name="queue">Its reader sends the bytes, calls <see cref="OnSent"/>, and deals with the failures of the socket.</param>
internal sealed class SocketOutput(Socket socket, PipeWriter queue) : PipeWriter
{
    // Enough for the head of a response and a small value. An idle connection keeps it.
    private const int BufferBytes = 1 << 10;

    private byte[]? buffer;
    private bool isBuffering = true;
    private int buffered;
    private long queued;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => buffered + queue.UnflushedBytes;

    private bool IsQueueEmpty => Volatile.Read(ref queued) == 0;

    public void OnSent(int bytes) => Interlocked.Add(ref queued, -bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        // The web server fills a chunk and then asks for that memory again. So the queue keeps its turn until the next flush.
        isBuffering &= IsQueueEmpty && Math.Max(sizeHint, 1) <= BufferBytes - buffered;
        if (isBuffering)
            return (buffer ??= new byte[BufferBytes]).AsMemory(buffered);
        QueueBuffer(sent: 0);
        return queue.GetMemory(sizeHint);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        if (isBuffering)
        {
            buffered += bytes;
            return;
        }

        Interlocked.Add(ref queued, bytes);
        queue.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        QueueBuffer(TrySend(buffer.AsSpan(0, buffered)));
        isBuffering = true;
        return IsQueueEmpty ? default : queue.FlushAsync(cancellationToken);
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        int sent = buffered == 0 && IsQueueEmpty ? TrySend(source.Span) : 0;
        return sent > 0 && sent == source.Length ? default : base.WriteAsync(source[sent..], cancellationToken);
    }

    public override void CancelPendingFlush() => queue.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        QueueBuffer(sent: 0);
        queue.Complete(exception);
    }

    // After a failure the bytes are queued, and the queue's reader fails too.
    private int TrySend(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes.IsEmpty ? 0 : socket.Send(bytes, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }

    private void QueueBuffer(int sent)
    {
        ReadOnlySpan<byte> rest = buffer.AsSpan(sent, buffered - sent);
        buffered = 0;
        if (rest.IsEmpty)
            return;
        Interlocked.Add(ref queued, rest.Length);
        queue.Write(rest);
    }
}
