using System.IO.Pipelines;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis;

/// <summary>Receives the further commands of a client while the present one is blocked, or its reply waits for the client.</summary>
/// <remarks>
/// Many clients send a whole pipeline before they read. If the node stopped reading, each side would wait for the other. The commands
/// stay unparsed in the connection's pipe, and count in the budget of requests. See ADR 159.
/// </remarks>
/// <param name="memory">Counts the connection's input.</param>
internal sealed class ReadAhead(RedisClient client, PipeReader input, RequestMemory memory)
{
    // Most waits end sooner. Past the budget, this is the period of the checks.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    // A client that reads while it sends has no limit, because the node can slow it down. This tells it from one that only sends.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>The bytes that followed the running batch when it was parsed. <see cref="RedisClient.BatchBytes"/> includes them.</summary>
    public long CountedBytes { get; set; }

    private TimeProvider Clock => client.Node.Clock;

    private RequestGate Gate => client.Node.Gate;

    // For all clients together. A blocked one may keep its share without a time limit.
    private long BytesMax => Gate.Limits.RequestBytesInFlightMax / (client.IsBlocked ? 4 : 2);

    /// <summary>Ends as <paramref name="wait"/> does. The connection must not use its input meanwhile.</summary>
    public async Task DuringAsync(Task wait)
    {
        await PauseAsync(wait);
        if (!wait.IsCompleted)
        {
            // The connection's next read meets the same failure.
            await ReadAsync(wait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The pipe would otherwise wait for new bytes, because it has shown the present ones.
            input.CancelPendingRead();
        }

        await wait;
    }

    private async Task ReadAsync(Task wait)
    {
        for (long fittedAt = Clock.GetTimestamp(); !wait.IsCompleted && !client.Output.IsClosed;)
        {
            Task<ReadResult> reading = input.ReadAsync(CancellationToken.None).AsTask();
            await Task.WhenAny(reading, wait).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (!reading.IsCompleted)
                input.CancelPendingRead();
            ReadResult read = await reading;
            bool fits = TryCount(read.Buffer.Length);
            input.AdvanceTo(read.Buffer.Start, fits ? read.Buffer.End : read.Buffer.Start);
            if (read.IsCompleted)
                return;
            if (fits)
                client.Output.HeardAt = fittedAt = Clock.GetTimestamp();
            else if ((client.IsBlocked ? Clock.GetElapsedTime(fittedAt) : client.Output.StalledFor) >= Patience)
                Disconnect(read.Buffer.Length);
            else
                await PauseAsync(wait);
        }
    }

    private bool TryCount(long unparsedBytes)
    {
        long more = client.BatchBytes + unparsedBytes - CountedBytes - RequestMemory.UncountedBytes - memory.Bytes;
        return more <= 0 || (Gate.Bytes + more <= BytesMax && memory.TryResize(memory.Bytes + more));
    }

    private void Disconnect(long unparsedBytes) => client.Output.Disconnect(
        $"it has sent {unparsedBytes} bytes of commands "
        + (client.IsBlocked ? "behind a blocked one" : $"behind {client.Output.QueuedBytes} bytes of replies that it does not read")
        + $". The node keeps up to {BytesMax} bytes of such commands for all clients (Limits:RequestBytesInFlightMax). "
        + "A part of the pipeline has run. Send shorter pipelines, or read while sending");

    private async Task PauseAsync(Task wait) =>
        await wait.WaitAsync(Pause, Clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
