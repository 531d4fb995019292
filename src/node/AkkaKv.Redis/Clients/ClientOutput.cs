using System.Collections.Concurrent;
using System.IO.Pipelines;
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

    private readonly ConcurrentQueue<Entry> _queue = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The entries that are queued or being sent. The thread that raises it from 0 sends until it is 0 again.
    private int _entries;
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
        Add(new Entry(Reply.None, sent, pieces));
        return sent.Task;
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

    /// <summary>Sends the rest. Later messages are dropped.</summary>
    public Task CompleteAsync()
    {
        Add(new Entry(Reply.None, _ended));
        return _ended.Task;
    }

    private void Add(Entry entry)
    {
        // The queue may have an entry of this thread that is counted only when another one has counted its own.
        if (!_queue.IsEmpty || Interlocked.CompareExchange(ref _entries, 1, 0) != 0)
        {
            _queue.Enqueue(entry);
            if (Interlocked.Increment(ref _entries) > 1 || !_queue.TryDequeue(out entry))
                return;
        }

        _ = DrainAsync(entry);
    }

    private async Task DrainAsync(Entry entry)
    {
        do
        {
            Task sending = entry.Pieces is { } pieces ? StreamAsync(pieces) : SendAllAsync(entry.Reply.Bytes);
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (entry.Sent == _ended)
                _isClosed = true;
            if (entry.Sent is null)
                Release(entry.Reply);
            if (entry.Sent is not null || sending.IsFaulted)
                (entry.Sent ?? _ended).TrySetFromTask(sending);
            if (sending.IsFaulted)
                Abort();
        }
        while (Interlocked.Decrement(ref _entries) > 0 && _queue.TryDequeue(out entry));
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

    private async Task SendAllAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            for (int at = 0; at < bytes.Length && !IsClosed; at += PieceBytes)
            {
                ReadOnlyMemory<byte> piece = bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at));
                ValueTask<FlushResult> flush = connection.Transport.Output.WriteAsync(piece, CancellationToken.None);
                FlushResult done =
                    flush.IsCompleted ? await flush : await flush.AsTask().WaitAsync(PieceTimeout, clock, CancellationToken.None);
                if (done.IsCompleted)
                    _isClosed = true;
            }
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
        Add(new Entry(reply, null));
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
