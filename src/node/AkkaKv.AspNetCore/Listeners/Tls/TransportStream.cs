using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace AkkaKv.Listeners.Tls;

/// <summary>A connection's pipes as the stream below TLS.</summary>
/// <remarks>
/// Bytes arrive on an event loop, and TLS computes on the thread that completes its read. So a read of the handshake completes on the
/// thread pool, and holds one of the <paramref name="cores"/> until it needs more bytes. Later reads complete where the bytes arrive.
/// </remarks>
internal sealed class TransportStream(IDuplexPipe transport, SemaphoreSlim cores) : Stream
{
    // Enough for a ClientHello and a chain of several RSA certificates.
    private const int HandshakeBytesMax = 16 << 10;

    private bool isInHandshake = true;
    private bool holdsCore;
    private int handshakeBytes;

    /// <summary>Ends a wait for a core.</summary>
    public CancellationToken Abandoned { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public void EndHandshake()
    {
        isInHandshake = false;
        ReleaseCore();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (isInHandshake && handshakeBytes >= HandshakeBytesMax)
            throw new IOException($"The handshake has more than {HandshakeBytesMax} bytes.");
        ValueTask<ReadResult> reading = transport.Input.ReadAsync(cancellationToken);
        if (!reading.IsCompleted)
            ReleaseCore();
        ReadOnlySequence<byte> received = (await reading).Buffer;
        int count = (int)Math.Min(received.Length, isInHandshake ? Math.Min(buffer.Length, HandshakeBytesLeft) : buffer.Length);
        received.Slice(0, count).CopyTo(buffer.Span);
        transport.Input.AdvanceTo(received.GetPosition(count));
        if (isInHandshake)
        {
            handshakeBytes += count;
            if (!holdsCore)
                await cores.WaitAsync(Abandoned).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            holdsCore = true;
        }

        return count;
    }

    // The node's part of a handshake fits into the pipe, so this never waits while it holds a core.
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await transport.Output.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Each write has flushed.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private int HandshakeBytesLeft => HandshakeBytesMax - handshakeBytes;

    private void ReleaseCore()
    {
        if (holdsCore)
            cores.Release();
        holdsCore = false;
    }
}
