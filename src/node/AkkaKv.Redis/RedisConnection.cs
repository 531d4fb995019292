using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Commands.Protocol;
using AkkaKv.Listeners.Connections;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis;

/// <summary>Reads the requests of one client and runs them, a batch at a time.</summary>
/// <param name="place">The connection's entry among the node's connections.</param>
internal sealed class RedisConnection(
    RedisClient client, IRequestParser parser, Func<IReadOnlyList<Request>, ValueTask> dispatch, PipeReader input, OpenConnection place)
{
    private const int BatchRequestsMax = 128;
    private const int BatchPartsMax = 1024;
    private const int BatchesPerTurn = 4;

    private static readonly TimeSpan LargeRequestTimeout = TimeSpan.FromSeconds(30);

    private readonly List<Request> _batch = [];
    private int _requestsBeforeLogin;

    /// <summary>Ends when the client leaves, or between two batches when the node stops.</summary>
    /// <exception cref="RedisException">The input is malformed, or the node has no memory for it.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var memory = new RequestMemory(client.Node.Gate);
        using CancellationTokenRegistration stop = stopping.Register(input.CancelPendingRead);
        using ITimer deadline = client.Node.Clock.CreateTimer(_ => OnLate(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var readAhead = new ReadAhead(client, input, memory);
        client.Output.WhileWaiting = readAhead.DuringAsync;
        bool isTimed = false;
        FollowLogin();
        for (int batchesWithoutWait = 0; !client.IsQuitting && !stopping.IsCancellationRequested;)
        {
            ReadResult read = await input.ReadAsync(CancellationToken.None);
            bool isLast = ReadBatch(read, memory, out long heldBytes, out RedisException? malformed);

            // A client must not keep the node's memory by sending only a part of a request.
            if (isTimed && _batch.Count > 0)
                isTimed = !deadline.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            (client.BatchBytes, readAhead.CountedBytes) = (memory.Bytes, heldBytes - parser.HeldBytes);
            place.Begin();
            ValueTask running = dispatch(_batch);
            batchesWithoutWait = running.IsCompleted ? (batchesWithoutWait % BatchesPerTurn) + 1 : 0;
            await running;
            client.Output.HeardAt = client.UsedAt;
            EndBatch();
            if (malformed is not null)
                throw malformed;
            if (isLast)
                return;
            FollowLogin();
            memory.Resize(Counted(heldBytes));
            if (!isTimed && memory.Bytes > 0)
                isTimed = deadline.Change(LargeRequestTimeout, Timeout.InfiniteTimeSpan);

            // This may be the thread that polls all sockets, or an event loop.
            if (batchesWithoutWait == BatchesPerTurn)
                await Task.Yield();
        }
    }

    private void OnLate() => client.Output.Disconnect($"it has not completed a large request within {LargeRequestTimeout.TotalSeconds} s");

    private void FollowLogin()
    {
        parser.IsBeforeLogin = client.Login.IsMissing;
        if (!client.Login.IsRequired || client.Login.IsMissing)
            return;
        _requestsBeforeLogin = 0;
        place.MarkAuthenticated();
    }

    // Before a login the parser holds little, and the connection's buffer bounds the rest.
    private long Counted(long bytes) => parser.IsBeforeLogin ? 0 : Math.Max(0, bytes - RequestMemory.UncountedBytes);

    /// <param name="heldBytes">The memory of later requests.</param>
    /// <param name="malformed">The fault that follows the requests of the batch.</param>
    /// <returns>True when no request follows.</returns>
    private bool ReadBatch(ReadResult read, RequestMemory memory, out long heldBytes, out RedisException? malformed)
    {
        ReadOnlySequence<byte> rest = read.Buffer;
        (long batchBytes, int parts, bool isFull, malformed) = (0, 0, false, null);
        try
        {
            if (!memory.TryResize(Counted(parser.HeldBytes + rest.Length)) && !parser.TryShed())
                throw RedisException.Of(client.Node.Gate.TooManyBytes());
            while (!isFull && parser.Next(ref rest) is { } request)
            {
                if (parser.IsBeforeLogin && ++_requestsBeforeLogin > BeforeLogin.RequestsMax)
                    throw new RedisException($"NOAUTH The connection ends after {BeforeLogin.RequestsMax} commands without a login.");

                // Short arguments take far more memory than their bytes on the wire.
                batchBytes += request.Bytes;
                memory.Resize(Counted(batchBytes + rest.Length));
                _batch.Add(request);
                parts += request.Count;
                // This request may be a login, which changes the limits of the next one.
                isFull = parser.IsBeforeLogin || _batch.Count == BatchRequestsMax || parts >= BatchPartsMax;
            }
        }
        catch (RedisException error)
        {
            malformed = error;
            if (parser.IsBeforeLogin)
                client.Login.AuditRefusal("connection", "Closed, because its input before the login was malformed or too long.");
        }

        heldBytes = parser.HeldBytes + rest.Length;
        input.AdvanceTo(rest.Start, isFull ? rest.Start : rest.End);

        // If the rest was read ahead, the pipe would not show it again before new bytes arrive.
        if (isFull)
            input.CancelPendingRead();
        return read.IsCompleted && !isFull;
    }

    private void EndBatch()
    {
        _batch.Clear();
        // A subscriber is silent but in use, so it must not be closed for a new connection.
        if (!client.IsListening && !client.IsKept)
            place.End();
    }
}
