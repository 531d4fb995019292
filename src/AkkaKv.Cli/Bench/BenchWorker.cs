using System.Diagnostics;
using System.Net.Sockets;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Bench;

/// <summary>
/// One thread that serves its connections with one poll of all their sockets. It uses no tasks and no queues, because it
/// shares the machine with the measured system.
/// </summary>
internal sealed class BenchWorker(
    IReadOnlyList<BenchConnection> connections, OperationSource source, BenchPhase phase, BenchOptions options)
{
    private const int PollMillis = 20;
    private const int ScheduledPollMillis = 1;
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastSweep;

    public BenchTally Tally { get; } = new();

    /// <summary>Completes when each connection has been tried once. TLS handshakes can take longer than a warm-up.</summary>
    public Task Connected => _connected.Task;

    public void Run()
    {
        try
        {
            Drive();
        }
        finally
        {
            // A failure ends the other workers too, because the measurement needs all connections.
            if (!source.IsDone)
                phase.BecomeStopped();
            foreach (var connection in connections)
                connection.Close();
        }
    }

    private void Drive()
    {
        using var poller = new ConnectionPoller(connections);
        foreach (var connection in connections.TakeWhile(_ => !phase.IsStopped))
            StartNext(connection);
        _connected.SetResult();
        while (!phase.IsStopped && !source.IsDone)
        {
            Poll(poller);
            Sweep();
        }
    }

    private void Poll(ConnectionPoller poller)
    {
        bool isAnyBusy = false;
        for (int at = 0; at < connections.Count && (!isAnyBusy || options.Rate is not null); at++)
        {
            if (connections[at] is { IsBusy: false, Schedule: not null })
                StartNext(connections[at]);
            isAnyBusy |= connections[at].IsBusy;
        }

        if (isAnyBusy)
            poller.Wait(options.Rate is null ? PollMillis : ScheduledPollMillis).ForEach(OnReadable);
        else
            Thread.Sleep(1);
    }

    private void OnReadable(BenchConnection connection)
    {
        try
        {
            if (!connection.Receive())
                return;
            // A pipeline fails as a whole, because its last response may be about all its writes.
            int failed = connection.Verdicts.FindIndex(static verdict => verdict.Finding == Finding.Failed);
            bool succeeded = failed < 0;
            if (succeeded && connection.WritesNext && !connection.Verdicts.Exists(static read => read.Finding == Finding.Missed))
            {
                connection.SendWrites();
                return;
            }

            long now = Stopwatch.GetTimestamp();
            for (int at = 0; at < connection.Keys.Count; at++)
            {
                if (phase.TryCount())
                    Record(connection, connection.Verdicts[succeeded ? at : failed], now);
                source.End(connection.Keys[at], succeeded);
            }

            connection.Schedule?.Advance(now - connection.SentAt);
            if (connection.Verdicts[^1].Closes)
                Drop(connection, null);
            if (succeeded || !source.RepeatsFailures)
                StartNext(connection);
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            Drop(connection, "connection lost");
        }
        catch (FormatException)
        {
            Drop(connection, "not understood");
        }
    }

    private void Record(BenchConnection connection, Verdict verdict, long now)
    {
        if (verdict.Finding == Finding.Failed)
        {
            Tally.CountError(verdict.Error!);
            return;
        }
        long nanoseconds = (long)Stopwatch.GetElapsedTime(connection.SentAt - (connection.Schedule?.Delay ?? 0), now).TotalNanoseconds;
        Tally.Record(connection.Kind, nanoseconds);
        if (verdict.Finding == Finding.Missed)
            Tally.Misses++;
        if (verdict.Finding == Finding.FoundSiblings)
            Tally.Siblings++;
    }

    private void StartNext(BenchConnection connection)
    {
        if (connection.Socket is null && !TryOpen(connection))
            return;
        if (connection.Schedule is { } schedule && schedule.DueAt > Stopwatch.GetTimestamp())
            return;
        if (!source.TryNext(connection.Random, out var kind, out int key))
            return;
        // A pipeline has one kind, so its requests or its responses are small, and the two sides cannot block each other.
        connection.Keys.Clear();
        do
            connection.Keys.Add(key);
        while (connection.Keys.Count < options.Pipeline && source.TryNext(connection.Random, out _, out key));
        try
        {
            connection.Send(kind, readsFirst: options.ReadBeforeWrite && source is MixSource);
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            Drop(connection, "connection lost");
        }
    }

    private bool TryOpen(BenchConnection connection)
    {
        if (Stopwatch.GetTimestamp() < connection.RestUntil)
            return false;
        if (connection.TryOpen(options))
            return true;
        Drop(connection, "no connection");
        return false;
    }

    private void Drop(BenchConnection connection, string? error)
    {
        if (error is not null)
        {
            connection.RestUntil = Stopwatch.GetTimestamp() + (long)(RestAfterFailure.TotalSeconds * Stopwatch.Frequency);
            for (int lost = connection.IsBusy ? connection.Keys.Count : 1; lost > 0 && phase.TryCount(); lost--)
                Tally.CountError(error);
        }
        if (connection.IsBusy)
            connection.Keys.ForEach(key => source.End(key, succeeded: false));
        connection.Close();
    }

    /// <summary>Called regularly: ends operations that take too long, and reopens closed connections.</summary>
    private void Sweep()
    {
        if (Stopwatch.GetElapsedTime(_lastSweep) < TimeSpan.FromMilliseconds(50))
            return;
        _lastSweep = Stopwatch.GetTimestamp();
        foreach (var connection in connections)
        {
            if (connection.IsBusy && Stopwatch.GetElapsedTime(connection.SentAt) > options.OperationTimeout)
                Drop(connection, "no answer in time");
            if (!connection.IsBusy)
                StartNext(connection);
        }
    }
}
