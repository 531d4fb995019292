using AkkaKv.Api.Strong;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Locks;

/// <summary>A hosted service that works in one process at a time: the one that holds the lock of the election.</summary>
/// <param name="bucket">Holds the lock.</param>
/// <param name="election">The lock's name.</param>
/// <param name="log">Receives the changes of the leadership, failures, and the reasons for waiting.</param>
public abstract partial class LeaderService(IStrongBucket bucket, string election, ILogger log) : BackgroundService
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private volatile HeldLock? _term;

    /// <summary>Whether this process leads now.</summary>
    public bool IsLeader => _term is { IsHeld: true };

    /// <summary>How long the others wait for a leader that has died.</summary>
    public TimeSpan Lease { get; init; } = new LockOptions().Lease;

    /// <summary>The leader's work. When it returns or throws, the process gives up the lead and waits for its next turn.</summary>
    /// <remarks>An exception is logged, and the next campaign begins a second later.</remarks>
    /// <param name="fencingToken">Larger than that of every earlier leader.</param>
    /// <param name="cancellationToken">The term has ended, or the host stops.</param>
    protected abstract Task LeadAsync(long fencingToken, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await ServeTermAsync(stoppingToken);
            }
            catch (Exception failure) when (failure is not OperationCanceledException || !stoppingToken.IsCancellationRequested)
            {
                // An exception of a hosted service stops the whole host, and an embedded node with it.
                LogFailed(log, failure, election);
                await Task.Delay(PauseAfterFailure, stoppingToken);
            }
        }
    }

    private async Task ServeTermAsync(CancellationToken stopping)
    {
        var options = new LockOptions { Lease = Lease, OnWaiting = reason => LogWaiting(log, election, reason) };
        await using HeldLock term = _term = (await bucket.LockAsync(election, options, stopping)).Value;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(term.Lost, stopping);
        LogLeading(log, election, term.FencingToken);
        try
        {
            await LeadAsync(term.FencingToken, ended.Token);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The usual end of a term.
        }
        finally
        {
            if (!term.IsHeld)
                LogLost(log, election);

            // Tasks that a failed leader has left behind must not work beside the next one.
            await ended.CancelAsync();
        }
    }

    [LoggerMessage(LogLevel.Error, "The election or the leader of {Election} has failed. This process gives up, and campaigns again.")]
    private static partial void LogFailed(ILogger log, Exception failure, string election);

    [LoggerMessage(LogLevel.Information, "Waiting for the lead of {Election}. {Reason}")]
    private static partial void LogWaiting(ILogger log, string election, string reason);

    [LoggerMessage(LogLevel.Information, "Leading {Election} with the fencing token {Token}.")]
    private static partial void LogLeading(ILogger log, string election, long token);

    [LoggerMessage(LogLevel.Warning, "Lost the lead of {Election}: its lease was not renewed. Check the connection to the store.")]
    private static partial void LogLost(ILogger log, string election);
}
