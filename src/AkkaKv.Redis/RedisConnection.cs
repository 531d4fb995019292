using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis;

/// <summary>Reads the requests of one client and runs them, a batch at a time.</summary>
/// <param name="place">The connection's entry among the node's connections.</param>
internal sealed class RedisConnection(RedisClient client, ClientProtocol protocol, PipeReader input, OpenConnection place)
{
    private const int BatchRequestsMax = 128;
    private const int BatchPartsMax = 1024;
    private const int BatchesPerTurn = 4;

    // The number of connections bounds these.
    private const int UncountedBytes = 96 << 10;

    private static readonly TimeSpan LargeRequestTimeout = TimeSpan.FromSeconds(30);

    private readonly IRequestParser _parser = protocol.ParserOf(client.Node.RequestBytesMax);
    private readonly Func<IReadOnlyList<Request>, ValueTask> _dispatch = protocol.DispatcherOf(client);
    private readonly List<Request> _batch = [];

    /// <summary>Ends when the client leaves, or between two batches when the node stops.</summary>
    /// <exception cref="RedisException">The input is malformed, or the node has no memory for it.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var memory = new RequestMemory(client.Node.Gate);
        using CancellationTokenRegistration stop = stopping.Register(input.CancelPendingRead);
        using ITimer deadline =
            client.Node.Clock.CreateTimer(_ => client.Output.Abort(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        bool isTimed = false;
        for (int batchesWithoutWait = 0; !client.IsQuitting && !stopping.IsCancellationRequested;)
        {
            ReadResult read = await input.ReadAsync(CancellationToken.None);
            bool isLast = ReadBatch(read, memory, out long heldBytes, out RedisException? malformed);

            // A client must not keep the node's memory by sending only a part of a request.
            if (isTimed && _batch.Count > 0)
                isTimed = !deadline.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            client.BatchBytes = memory.Bytes;
            ValueTask running = RunBatchAsync();
            batchesWithoutWait = running.IsCompleted ? (batchesWithoutWait % BatchesPerTurn) + 1 : 0;
            await running;
            if (malformed is not null)
                throw malformed;
            if (isLast)
                return;
            memory.Resize(Math.Max(0, heldBytes - UncountedBytes));
            if (!isTimed && memory.Bytes > 0)
                isTimed = deadline.Change(LargeRequestTimeout, Timeout.InfiniteTimeSpan);

            // This may be the thread that polls all sockets, or an event loop.
            if (batchesWithoutWait == BatchesPerTurn)
                await Task.Yield();
        }
    }

    /// <param name="heldBytes">The memory of later requests.</param>
    /// <param name="malformed">The fault that follows the requests of the batch.</param>
    /// <returns>True when no request follows.</returns>
    private bool ReadBatch(ReadResult read, RequestMemory memory, out long heldBytes, out RedisException? malformed)
    {
        ReadOnlySequence<byte> rest = read.Buffer;
        (long batchBytes, int parts, bool isFull, malformed) = (0, 0, false, null);
        try
        {
            memory.Resize(Math.Max(0, _parser.HeldBytes + rest.Length - UncountedBytes));
            while (!isFull && _parser.Next(ref rest) is { } request)
            {
                // Short arguments take far more memory than their bytes on the wire.
                batchBytes += request.Bytes;
                memory.Resize(Math.Max(0, batchBytes + rest.Length - UncountedBytes));
                _batch.Add(request);
                parts += request.Count;
                isFull = _batch.Count == BatchRequestsMax || parts >= BatchPartsMax;
            }
        }
        catch (RedisException error)
        {
            malformed = error;
        }

        heldBytes = _parser.HeldBytes + rest.Length;
        input.AdvanceTo(rest.Start, isFull ? rest.Start : rest.End);
        return read.IsCompleted && !isFull;
    }

    private async ValueTask RunBatchAsync()
    {
        place.Begin();
        await _dispatch(_batch);
        _batch.Clear();
        // A subscriber is silent but in use, so it must not be closed for a new connection.
        if (client.Channels.Count == 0)
            place.End();
    }
}
