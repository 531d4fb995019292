using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Authentication;

namespace AkkaKv.Node.Connections;

/// <summary>
/// Mutual TLS between two nodes. Each write is a block with its length in four bytes, as in Akka.Remote. The connection closes when the
/// other side's certificate becomes invalid. Every refusal is audited, and is an <see cref="IOException"/>.
/// </summary>
/// <remarks>
/// When a certificate is renewed, a new TLS session follows on the same socket, so no message is lost or reordered (docs/adr/0063):
/// 1. If the certificate is the acceptor's, the acceptor sends <see cref="RenewalRequest"/>.
/// 2. The dialler sends <see cref="SessionEnd"/>, and holds back its writes.
/// 3. The acceptor reads that mark and does the same. When the dialler has read it, no byte is in flight.
/// 4. Both readers run a handshake, and release the writes.
/// </remarks>
internal sealed class TlsConnection : IConnection, IDisposable
{
    // In the place of a length.
    private const int RenewalRequest = -1;
    private const int SessionEnd = -2;

    private const int RecordBytes = 16 << 10;

    // The batch of a busy turn is one write, and a large object needs no second copy in memory.
    private const int UnsentBytesMax = 96 << 10;

    private readonly SocketConnection _socket;
    private readonly RecordStream _records;
    private readonly TlsSession _session;
    private readonly byte[] _header = new byte[sizeof(int)];
    private readonly Lock _gate = new();
#pragma warning disable CA2213 // They have no handle and no timer, and a writer may still use them.
    private readonly SemaphoreSlim _writing = new(1);
    private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213
    private Task? _renewal;

    public TlsConnection(SocketConnection socket, NodeTls tls, TlsOptions options)
    {
        _socket = socket;
        _records = new RecordStream(socket);
        _session = new TlsSession(_records, socket.Address, tls, options);
        _ = socket.Closed.ContinueWith(_ => _closed.Cancel(), TaskScheduler.Default);
    }

    /// <summary>The node in the other side's certificate.</summary>
    public string? Node => _session.Node;

    /// <summary>The unread bytes of the block that was last read from.</summary>
    public int BlockBytesLeft { get; private set; }

    /// <summary>Runs the first handshake.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closed.Token);
        await _session.OpenAsync(either.Token);
        _ = WatchAsync();
    }

    /// <summary>Reads from one block.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            while (BlockBytesLeft == 0)
            {
                if (await _session.Plaintext.ReadAtLeastAsync(_header, sizeof(int), throwOnEndOfStream: false, cancellation) < sizeof(int))
                    return 0;
                int length = BinaryPrimitives.ReadInt32LittleEndian(_header);
                if (length < 0)
                    await OnMarkAsync(length);
                BlockBytesLeft = Math.Max(0, length);
            }

            int received = await _session.Plaintext.ReadAsync(buffer[..Math.Min(buffer.Length, BlockBytesLeft)], cancellation);
            BlockBytesLeft -= received;
            return received;
        }
        catch (Exception cause) when (cause is (IOException or AuthenticationException) and not TlsRefusedException)
        {
            return _records.HasEnded
                ? 0
                : throw _session.Refuse("A TLS record is damaged or forged. Check the network between the nodes.");
        }
    }

    /// <summary>Sends one block.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await _writing.WaitAsync(_closed.Token);
        try
        {
            await WriteAsync(bytes.Length, bytes, cancellation);
            return bytes.Length;
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Audits that the protocol above TLS refuses the other side.</summary>
    public TlsRefusedException Refuse(string reason) => _session.Refuse(reason);

    public void Close() => _socket.Close();

    /// <summary>Call it when no read is pending.</summary>
    public void Dispose()
    {
        Close();
        _session.Dispose();
        _records.Dispose();
    }

    private async Task WriteAsync(int header, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        // The header shares a record with the first bytes.
        int first = Math.Min(bytes.Length, RecordBytes - sizeof(int));
        byte[] record = ArrayPool<byte>.Shared.Rent(RecordBytes);
        BinaryPrimitives.WriteInt32LittleEndian(record, header);
        bytes.Span[..first].CopyTo(record.AsSpan(sizeof(int)));
        _session.Encrypt(record.AsSpan(0, sizeof(int) + first));
        ArrayPool<byte>.Shared.Return(record);
        for (int start = first; start < bytes.Length; start += RecordBytes)
        {
            if (_records.UnsentBytes >= UnsentBytesMax)
                await _records.FlushAsync(cancellation);
            _session.Encrypt(bytes.Span.Slice(start, Math.Min(RecordBytes, bytes.Length - start)));
        }

        await _records.FlushAsync(cancellation);
    }

    private async Task WatchAsync()
    {
        using var timer = new PeriodicTimer(_session.CheckInterval);
        await using CancellationTokenRegistration ending = _closed.Token.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (!_session.Recheck())
            {
                Close();
                return;
            }

            if (_session.IsOutdated)
                _ = BeginRenewalAsync();
        }
    }

    // Once for each session. The caller must not wait while the other side can still block the write by not reading.
    private Task BeginRenewalAsync()
    {
        lock (_gate)
            return _renewal ??= Task.Run(() => SendMarkAsync(_session.IsDialled ? SessionEnd : RenewalRequest), CancellationToken.None);
    }

    private async Task SendMarkAsync(int mark)
    {
        try
        {
            await _writing.WaitAsync(_closed.Token);
            await WriteAsync(mark, default, _closed.Token);
            if (mark != SessionEnd)
                _writing.Release();
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause))
        {
            Close();
        }
    }

    private async Task OnMarkAsync(int mark)
    {
        if (mark == RenewalRequest && _session.IsDialled)
        {
            _ = BeginRenewalAsync();
            return;
        }

        if (mark != SessionEnd)
            throw Refuse($"A block has the length {mark}. The other side uses another protocol.");
        await (_session.IsDialled ? BeginRenewalAsync() : SendMarkAsync(SessionEnd));
        ObjectDisposedException.ThrowIf(_socket.Closed.IsCompleted, this);
        await _session.OpenAsync(_closed.Token);
        lock (_gate)
            _renewal = null;
        _writing.Release();
    }
}
