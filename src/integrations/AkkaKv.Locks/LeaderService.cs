using AkkaKv.Api.Strong;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Locks;

/// <summary>A hosted service that works in one process at a time: the one that holds the lock of the election.</summary>
/// <param name="bucket">Holds the lock.</param>
/// <param name="election">The lock's name.</param>
/// <param name="log">Receives the changes of the leadership, and the reasons for waiting.</param>
public abstract partial class LeaderService(IStrongBucket bucket, string election, ILogger log) : BackgroundService
{
    private volatile HeldLock? _term;

    /// <summary>Whether this process leads now.</summary>
    public bool IsLeader => _term is { IsHeld: true };

    /// <summary>How long the others wait for a leader that has died.</summary>
    public TimeSpan Lease { get; init; } = new LockOptions().Lease;

    /// <summary>The leader's work. When it returns, the process gives up the lead and waits for its next turn.</summary>
    /// <param name="fencingToken">Larger than that of every earlier leader.</param>
    /// <param name="cancellationToken">The lead is lost, or the host stops.</param>
    protected abstract Task LeadAsync(long fencingToken, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var options = new LockOptions { Lease = Lease, OnWaiting = reason => LogWaiting(log, election, reason) };
        while (!stoppingToken.IsCancellationRequested)
        {
            await using HeldLock term = _term = (await bucket.LockAsync(election, options, stoppingToken)).Value;
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(term.Lost, stoppingToken);
            LogLeading(log, election, term.FencingToken);
            try
            {
                await LeadAsync(term.FencingToken, ended.Token);
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                // The usual end of a term.
            }

            if (!term.IsHeld)
                LogLost(log, election);
        }
    }

    [LoggerMessage(LogLevel.Information, "Waiting for the lead of {Election}. {Reason}")]
    private static partial void LogWaiting(ILogger log, string election, string reason);

    [LoggerMessage(LogLevel.Information, "Leading {Election} with the fencing token {Token}.")]
    private static partial void LogLeading(ILogger log, string election, long token);

    [LoggerMessage(LogLevel.Warning, "Lost the lead of {Election}: its lease was not renewed. Check the connection to the store.")]
    private static partial void LogLost(ILogger log, string election);
}
