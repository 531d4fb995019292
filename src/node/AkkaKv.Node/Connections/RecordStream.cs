using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Authentication;

namespace AkkaKv.Node.Connections;

/// <summary>
/// The stream below an <see cref="System.Net.Security.SslStream"/>. It buffers TLS records, so that many of them share a system call. Only
/// <see cref="FlushAsync"/> sends.
/// </summary>
internal sealed class RecordStream(SocketConnection socket) : Stream
{
    private const int InputBytesFirst = 4 << 10;
    private const int InputBytesMax = 64 << 10;

    // A handshake with a chain of RSA certificates has some 8 KiB.
    private const int HandshakeBytesMax = 32 << 10;

    private readonly ArrayBufferWriter<byte> _output = new();
    private byte[] _input = new byte[InputBytesFirst];
    private int _start;
    private int _end;
    private int _handshakeBytes;

    /// <summary>Set during a handshake.</summary>
    public HandshakeSlot? Handshake
    {
        get;
        set => (field, _handshakeBytes) = (value, 0);
    }

    /// <summary>The socket was closed or has failed.</summary>
    public bool HasEnded { get; private set; }

    public int UnsentBytes => _output.WrittenCount;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _start < _end || HasEnded ? new ValueTask<int>(Take(buffer.Span)) : ReceiveAsync(buffer, cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer) => _output.Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _output.Write(buffer.Span);
        return default;
    }

    // The records of a handshake fit into the socket's buffer, so a stranger that does not read cannot keep its slot.
    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        for (ReadOnlyMemory<byte> rest = _output.WrittenMemory; !rest.IsEmpty;)
            rest = rest[await socket.SendAsync(rest, cancellationToken)..];
        _output.ResetWrittenCount();
    }

    public override void Flush()
    {
        // SslStream calls it only for the alert of a failed handshake, which is not sent.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        Handshake?.Leave();
        if (_handshakeBytes > HandshakeBytesMax)
            throw new AuthenticationException($"It has more than {HandshakeBytesMax} bytes.");
        if (Handshake is null && _end == _input.Length && _end < InputBytesMax)
            _input = new byte[InputBytesMax];
        _start = _end = 0;
        try
        {
            _end = await socket.ReceiveAsync(_input, cancellation);
            HasEnded = _end == 0;
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause) && cause is not OperationCanceledException)
        {
            HasEnded = true;
        }

        if (Handshake is { } slot)
        {
            _handshakeBytes += _end;
            await slot.EnterAsync(cancellation);
        }

        return Take(buffer.Span);
    }

    private int Take(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _end - _start);
        _input.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        return count;
    }
}
