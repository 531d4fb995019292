using System.Diagnostics;
using System.Net.Sockets;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Bench;

/// <summary>
/// One thread that serves its connections with one poll of all their sockets. It uses no tasks and no queues, because it
/// shares the machine with the measured system.
/// </summary>
internal sealed class BenchWorker(
    IReadOnlyList<BenchConnection> connections, OperationSource source, BenchPhase phase, TimeSpan operationTimeout)
{
    private const int PollMicros = 20_000;
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<Socket, BenchConnection> _bySocket = [];
    private readonly List<Socket> _readable = [];
    private long _lastSweep;

    public BenchTally Tally { get; } = new();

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
        }
    }

    private void Drive()
    {
        foreach (var connection in connections)
            StartNext(connection);
        while (!phase.IsStopped && !source.IsDone)
        {
            Poll();
            foreach (var socket in _readable)
            {
                if (_bySocket.TryGetValue(socket, out var connection))
                    OnReadable(connection);
            }
            Sweep();
        }
        foreach (var connection in connections)
            connection.Close();
    }

    private void Poll()
    {
        _readable.Clear();
        foreach (var connection in connections)
        {
            if (connection.IsBusy)
                _readable.Add(connection.Socket!);
        }
        if (_readable.Count == 0)
            Thread.Sleep(1);
        else
            Socket.Select(_readable, null, null, PollMicros);
    }

    private void OnReadable(BenchConnection connection)
    {
        try
        {
            var verdict = connection.Receive();
            if (verdict.Finding == Finding.Incomplete)
                return;
            if (phase.TryCount())
                Record(connection, verdict);
            bool succeeded = verdict.Finding != Finding.Failed;
            source.End(connection.Key, succeeded);
            if (verdict.Closes)
                Drop(connection, null);
            if (succeeded || !source.RepeatsFailures)
                StartNext(connection);
        }
        catch (SocketException)
        {
            Drop(connection, "connection lost");
        }
        catch (FormatException)
        {
            Drop(connection, "not understood");
        }
    }

    private void Record(BenchConnection connection, Verdict verdict)
    {
        if (verdict.Finding == Finding.Failed)
        {
            Tally.CountError(verdict.Error!);
            return;
        }
        long nanoseconds = (long)Stopwatch.GetElapsedTime(connection.SentAt).TotalNanoseconds;
        (connection.Kind == OperationKind.Read ? Tally.Reads : Tally.Writes).Record(nanoseconds);
        if (verdict.Finding == Finding.Missed)
            Tally.Misses++;
        if (verdict.Finding == Finding.FoundSiblings)
            Tally.Siblings++;
    }

    private void StartNext(BenchConnection connection)
    {
        if (connection.Socket is null && !TryOpen(connection))
            return;
        if (!source.TryNext(connection.Random, out var kind, out int key))
            return;
        try
        {
            connection.Send(kind, key);
        }
        catch (SocketException)
        {
            Drop(connection, "connection lost");
        }
    }

    private bool TryOpen(BenchConnection connection)
    {
        if (Stopwatch.GetTimestamp() < connection.RestUntil)
            return false;
        if (connection.TryOpen())
        {
            _bySocket[connection.Socket!] = connection;
            return true;
        }
        Drop(connection, "no connection");
        return false;
    }

    private void Drop(BenchConnection connection, string? error)
    {
        if (error is not null)
        {
            connection.RestUntil = Stopwatch.GetTimestamp() + (long)(RestAfterFailure.TotalSeconds * Stopwatch.Frequency);
            if (phase.TryCount())
                Tally.CountError(error);
        }
        if (connection.IsBusy)
            source.End(connection.Key, succeeded: false);
        if (connection.Socket is { } socket)
            _bySocket.Remove(socket);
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
            if (connection.IsBusy && Stopwatch.GetElapsedTime(connection.SentAt) > operationTimeout)
                Drop(connection, "no answer in time");
            if (!connection.IsBusy)
                StartNext(connection);
        }
    }
}
