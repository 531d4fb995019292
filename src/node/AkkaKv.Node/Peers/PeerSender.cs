using System.Buffers;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Options;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;

namespace AkkaKv.Node.Peers;

/// <summary>
/// The sending half of one dialled connection. Messages are encoded straight into the gathering buffer; a flush sends
/// it as one write, and while that write is in flight the next batch gathers in the other buffer.
/// </summary>
/// <remarks>
/// Lives as long as its socket: after a reconnection there is a new one, so no half-sent frame can leak into it. The
/// lock is taken for each message, because several loops send to one peer; threads almost never wait for it.
/// </remarks>
internal sealed class PeerSender(
    IConnection connection, MessageClass group, RuntimeOptions options, IMessageCodec codec, PeerCounters counters,
    UnsentBytes unsent, TimeProvider clock) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly long _bytesMax = options.PeerBytesOf(group);
    private FrameBuffer _gathering = new(options.BufferBytesKept);
    private FrameBuffer _inFlight = new(options.BufferBytesKept);

    // The start of the frame that packed messages share; negative while none is open.
    private int _sharedAt = -1;
    private long _counted;
    private bool _isSending;
    private bool _isClosed;
    private volatile Exception? _failure;
    private long _progressAt = clock.GetTimestamp();

    /// <summary>When the network last took bytes.</summary>
    public long ProgressAt => Volatile.Read(ref _progressAt);

    /// <summary>The bytes of the finished frames that the network has not taken yet.</summary>
    public long UnsentBytes => Volatile.Read(ref _counted);

    /// <summary>Why a write has failed; null if none has.</summary>
    public Exception? Failure => _failure;

    /// <summary>True while a write is in flight.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate)
                return _isSending;
        }
    }

    /// <summary>Adds a message to the next batch, or drops it. Only the drops of an open sender are counted.</summary>
    public void Add(ActorRole role, ulong number, Message message)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            if (!unsent.Admits(_counted, _bytesMax))
                Interlocked.Increment(ref counters.DroppedFull);
            else if (group == MessageClass.Data && codec.Packs(message))
                Pack(role, number, message);
            else
                Encode(role, number, message);
        }
    }

    /// <summary>Sends the next batch. If a write is in flight, the batch is sent when that write ends.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (_isSending || _isClosed || _gathering.Length == 0)
                return;
            _isSending = true;
            TakeBatch();
        }

        _ = SendAllAsync();
    }

    /// <summary>Adds a sign of life and sends the batch.</summary>
    public void Ping()
    {
        lock (_gate)
        {
            EndShared();
            if (!_isClosed)
                _gathering.AppendSignOfLife();
        }

        Flush();
    }

    /// <summary>Ends the sender. Unsent messages are lost.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            EndShared();
            _isClosed = true;
            CountUnsent();
            _gathering.Dispose();
            if (!_isSending)
                _inFlight.Dispose();
        }

        connection.Close();
    }

    private void Pack(ActorRole role, ulong number, Message message)
    {
        if (_sharedAt < 0)
        {
            _sharedAt = _gathering.BeginFrame();
            _gathering.Write<byte>([0]);
        }

        codec.Pack(options.Self, role, number, message, _gathering);
        if (_gathering.Length - _sharedAt > WireCodec.BulkObjectBytes)
            EndShared();
    }

    private void EndShared()
    {
        if (_sharedAt >= 0)
            EndFrame(_sharedAt);
        _sharedAt = -1;
    }

    private void Encode(ActorRole role, ulong number, Message message)
    {
        EndShared();
        int start = _gathering.BeginFrame();
        try
        {
            codec.Encode(options.Self, role, number, message, _gathering);
            EndFrame(start);
        }
        catch (OutOfMemoryException) when (group == MessageClass.Bulk)
        {
            // The protocol survives the loss of any message.
            _gathering.Rollback(start);
            Interlocked.Increment(ref counters.DroppedFull);
        }
    }

    private void EndFrame(int start)
    {
        if (_gathering.Length - start - FrameCodec.HeaderBytes > options.FrameBytesMax)
        {
            _gathering.Rollback(start);
            Interlocked.Increment(ref counters.DroppedTooLarge);
            return;
        }

        _gathering.EndFrame(start);
        CountUnsent();
        Interlocked.Increment(ref counters.Messages);
    }

    private void CountUnsent()
    {
        long bytes = _isClosed ? 0 : (long)_gathering.Length + _inFlight.Length;
        unsent.Add(bytes - _counted);
        _counted = bytes;
    }

    private void TakeBatch()
    {
        EndShared();
        (_inFlight, _gathering) = (_gathering, _inFlight);
    }

    // Runs on the flushing thread while the socket accepts everything at once, which it almost always does.
    private async Task SendAllAsync()
    {
        try
        {
            do
            {
                await SendInFlightAsync();
            }
            while (TakeNext());
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause))
        {
            // The dialler's reading half also sees the end, and dials again. Here only the buffers are released.
            _failure = cause;
            Dispose();
            lock (_gate)
                _inFlight.Dispose();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendInFlightAsync()
    {
        ReadOnlyMemory<byte> rest = _inFlight.Written;
        while (!rest.IsEmpty)
        {
            int sent = await connection.SendAsync(rest, CancellationToken.None);
            rest = rest[sent..];
            Interlocked.Increment(ref counters.Writes);
            Volatile.Write(ref _progressAt, clock.GetTimestamp());
        }
    }

    private bool TakeNext()
    {
        lock (_gate)
        {
            _inFlight.Clear();
            CountUnsent();
            _isSending = !_isClosed && _gathering.Length > 0;
            if (_isSending)
                TakeBatch();
            return _isSending;
        }
    }
}
