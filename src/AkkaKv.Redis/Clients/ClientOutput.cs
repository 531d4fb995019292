using System.IO.Pipelines;
using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Listeners.Connections;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Clients;

/// <summary>
/// The bytes on their way to one client. Many clients write a whole pipeline before they read, so replies wait in a queue, within the
/// node's budget of responses. Past its share of that, the client's next commands wait.
/// </summary>
internal sealed class ClientOutput(ConnectionContext connection, RequestGate gate, TimeProvider clock)
{
    public const int PieceBytes = 64 << 10;

    private const int EntryOverheadBytes = 64;

    private static readonly TimeSpan PieceTimeout = TimeSpan.FromSeconds(30);

    private readonly Channel<Entry> _queue =
        Channel.CreateUnbounded<Entry>(new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    private long _queuedBytes;
    private volatile bool _isClosed;

    /// <summary>No further reply reaches the client.</summary>
    public bool IsClosed => _isClosed || connection is ClientConnection { IsClosed: true };

    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>Queues a reply. When the queue has no space, waits until the client has taken it; the caller counts it.</summary>
    public Task WriteAsync(Reply reply) => TryQueue(reply) ? Task.CompletedTask : WriteAsync(new[] { reply.Bytes }.ToAsyncEnumerable());

    /// <summary>Sends one reply as its pieces are made, with no message between them, and waits until the client has taken it.</summary>
    public Task WriteAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _queue.Writer.TryWrite(new Entry(Reply.None, sent, pieces)) ? sent.Task : Task.CompletedTask;
    }

    /// <summary>Queues a message from any thread. A publisher does not wait, so a subscriber without space is disconnected.</summary>
    public void Push(Reply message)
    {
        if (!TryQueue(message))
            Abort();
    }

    public void Abort()
    {
        _isClosed = true;
        connection.Abort();
    }

    /// <summary>Lets <see cref="RunAsync"/> end when it has sent the rest.</summary>
    public void Complete() => _queue.Writer.TryComplete();

    public async Task RunAsync()
    {
        await foreach ((Reply reply, TaskCompletionSource? sent, var pieces) in _queue.Reader.ReadAllAsync(CancellationToken.None))
        {
            if (pieces is null)
            {
                await SendAllAsync(reply.Bytes);
                Release(reply);
                continue;
            }

            Task streaming = StreamAsync(pieces);
            await streaming.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            sent!.SetFromTask(streaming);
        }
    }

    private async Task StreamAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        try
        {
            await foreach (ReadOnlyMemory<byte> piece in pieces.TakeWhile(_ => !IsClosed))
                await SendAllAsync(piece);
        }
        catch (Exception failure) when (failure is AkkaKvException or RedisException)
        {
            // RESP cannot take back the start of a reply.
            Abort();
        }
    }

    private async ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes)
    {
        for (int at = 0; at < bytes.Length && !IsClosed; at += PieceBytes)
            await SendAsync(bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at)));
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> piece)
    {
        try
        {
            ValueTask<FlushResult> flush = connection.Transport.Output.WriteAsync(piece, CancellationToken.None);
            if ((flush.IsCompleted ? await flush : await flush.AsTask().WaitAsync(PieceTimeout, clock, CancellationToken.None)).IsCompleted)
                _isClosed = true;
        }
        catch (Exception failure) when (failure is TimeoutException or IOException or OperationCanceledException)
        {
            Abort();
        }
    }

    // Only half of the budget, so that slow readers leave the rest to other clients.
    private bool TryQueue(Reply reply)
    {
        (long bytes, long budget) = (reply.Bytes.Length + EntryOverheadBytes, gate.Limits.ResponseBytesInFlightMax);
        bool isPastShare = QueuedBytes + bytes > PieceBytes && (QueuedBytes > budget / 8 || gate.Responses.Bytes + bytes > budget / 2);
        if (isPastShare || !gate.Responses.TryAdd(bytes))
            return false;
        Interlocked.Add(ref _queuedBytes, bytes);
        if (!_queue.Writer.TryWrite(new Entry(reply, null)))
            Release(reply);
        return true;
    }

    private void Release(Reply reply)
    {
        Interlocked.Add(ref _queuedBytes, -(reply.Bytes.Length + EntryOverheadBytes));
        gate.Responses.Remove(reply.Bytes.Length + EntryOverheadBytes);
    }

    /// <param name="Sent">Null when the bytes are counted, so that their writer does not wait.</param>
    private readonly record struct Entry(Reply Reply, TaskCompletionSource? Sent, IAsyncEnumerable<ReadOnlyMemory<byte>>? Pieces = null);
}
