using System.Collections.Concurrent;
using System.IO.Pipelines;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Listeners.Connections;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Redis.Clients;

/// <summary>
/// The bytes on their way to one client. Many clients write a whole pipeline before they read, so replies wait in a queue, within the
/// node's budget of responses. Past its share of that, the client's next commands wait.
/// </summary>
internal sealed partial class ClientOutput(ConnectionContext connection, RequestGate gate, TimeProvider clock, ILogger log)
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

    // The timestamp at which the present piece began to wait for the client; 0 while none waits.
    private long _stalledAt;

    /// <summary>No further reply reaches the client.</summary>
    public bool IsClosed => _isClosed || connection is ClientConnection { IsClosed: true };

    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>How long the client has left a piece untaken.</summary>
    public TimeSpan StalledFor => Volatile.Read(ref _stalledAt) is > 0 and var since ? clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>The timestamp of the client's last input. A client that still sends its pipeline need not read.</summary>
    public long HeardAt { get; set; }

    /// <summary>Keeps the connection's input moving until a wait of its command ends; null without an input.</summary>
    public Func<Task, Task>? WhileWaiting { get; set; }

    /// <summary>Queues a reply. When the queue has no space, waits until the client has taken it; the caller counts it.</summary>
    public Task WriteAsync(Reply reply) => TryQueue(reply, isMessage: false)
        ? Task.CompletedTask
        : WriteAsync((SharedReply.Of(reply)?.Parts ?? [reply.Bytes]).ToAsyncEnumerable());

    /// <summary>Sends one reply as its pieces are made, with no message between them, and waits until the client has taken it.</summary>
    public Task WriteAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Add(new Entry(Reply.None, sent, pieces));
        return AwaitAsync(sent.Task);
    }

    /// <summary>Waits for a step of the client's running command that may take long.</summary>
    public Task AwaitAsync(Task wait) => WhileWaiting?.Invoke(wait) ?? wait;

    /// <summary>Queues a message from any thread. A publisher does not wait, so a subscriber without space is disconnected.</summary>
    public void Push(Reply message)
    {
        if (!TryQueue(message, isMessage: true))
            Disconnect($"the node has no space for more than its {QueuedBytes} bytes of unread messages (Limits:ResponseBytesInFlightMax)");
    }

    /// <summary>Ends the connection of a client that is past a limit. The client gets no error, so the log has the reason.</summary>
    public void Disconnect(string reason)
    {
        if (!IsClosed)
            LogDisconnected(log, $"{connection.RemoteEndPoint}", reason);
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
            Task sending = (entry.Pieces ?? SharedReply.Of(entry.Reply)?.Parts.ToAsyncEnumerable()) is { } pieces
                ? StreamAsync(pieces)
                : SendAllAsync(entry.Reply.Bytes);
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

    // One timer watches all pieces, because a large value may wait for the client hundreds of times.
    private async Task SendAllAsync(ReadOnlyMemory<byte> bytes)
    {
        Task sending = SendPiecesAsync(bytes);
        while (!sending.IsCompleted)
        {
            long since = Volatile.Read(ref _stalledAt);
            TimeSpan left = since == 0 ? PieceTimeout : PieceTimeout - clock.GetElapsedTime(Math.Max(since, HeardAt));
            if (left <= TimeSpan.Zero)
            {
                Disconnect($"it has neither read its replies nor sent a command for {PieceTimeout.TotalSeconds} s");
                return;
            }

            await sending.WaitAsync(left, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await sending;
    }

    private async Task SendPiecesAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            for (int at = 0; at < bytes.Length && !IsClosed; at += PieceBytes)
            {
                ReadOnlyMemory<byte> piece = bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at));
                ValueTask<FlushResult> flush = connection.Transport.Output.WriteAsync(piece, CancellationToken.None);
                if (!flush.IsCompleted)
                    Volatile.Write(ref _stalledAt, clock.GetTimestamp());
                if ((await flush).IsCompleted)
                    _isClosed = true;
                Volatile.Write(ref _stalledAt, 0);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            Abort();
        }
    }

    private bool TryQueue(Reply reply, bool isMessage)
    {
        (long bytes, long budget) = (reply.Bytes.Length + EntryOverheadBytes, gate.Limits.ResponseBytesInFlightMax);
        (long own, long all) = (QueuedBytes, gate.Responses.Bytes + bytes);

        // Slow readers leave half of the budget to other clients.
        bool fits = own + bytes <= PieceBytes || (own <= budget / (isMessage ? 8 : 4) && all <= budget / 2);

        // A message cannot wait. So a subscriber with a short queue also outlasts large reads that have taken that half.
        fits |= isMessage && own <= budget / 64 && all <= budget - (budget / 8);
        if (!fits || !gate.Responses.TryAdd(bytes))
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

    [LoggerMessage(
        EventId = 1040, EventName = "ClientDisconnected", Level = LogLevel.Warning,
        Message = "Disconnected the client {Client}: {Reason}.")]
    private static partial void LogDisconnected(ILogger log, string client, string reason);

    /// <param name="Sent">Null when the bytes are counted, so that their writer does not wait.</param>
    private readonly record struct Entry(Reply Reply, TaskCompletionSource? Sent, IAsyncEnumerable<ReadOnlyMemory<byte>>? Pieces = null);
}
