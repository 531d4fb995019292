using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replication;

namespace AkkaKv.Node.Services;

/// <summary>Keeps a node from being ready until it votes, and until its trial requests have ended in time. See ADR 11.</summary>
/// <remarks>
/// A process passes this check once. If a fault of other members could undo it, all nodes might lose their clients at the same time.
/// Only one health report is made at a time, so the check needs no lock.
/// </remarks>
/// <param name="servesCommands">The node has a port for Redis or memcached.</param>
internal sealed class FirstReadiness(GatewayCalls gateway, bool servesCommands, TimeProvider clock)
{
    // Trials usually end sooner, so the first probe finds the node ready. A probe of Kubernetes waits for one second.
    private static readonly TimeSpan TrialWait = TimeSpan.FromMilliseconds(500);

    private Task<GatewayTrialResponse?>? _trial;
    private KvError? _lastFailure;
    private bool _servesInTime;
    private bool _hasPassed;

    /// <summary>Why the node is not ready although nothing else is wrong with it; null when it is ready.</summary>
    /// <param name="recovery">Null when the node is too busy to say.</param>
    public async Task<string?> WhyNotAsync(RecoveryStatusResponse? recovery)
    {
        if (_hasPassed)
            return null;
        if (recovery is null)
            return "The node is starting, and is too busy to say whether it votes.";
        if (!recovery.Votes)
            return WhyNoVote(recovery);
        if (!_servesInTime && !await PassesTrialAsync())
            return $"The node's trial requests have not ended in time yet. {_lastFailure?.Detail}".TrimEnd();
        _hasPassed = await gateway.AskAsync<CatchUpResponse>(ActorRole.Groups, static to => new CatchUpRequest(to), default)
            is { IsCatchingUp: false };
        return _hasPassed ? null : "The node is copying the ordered writes that it has missed. Keep the other owners running.";
    }

    /// <summary>For a node that does not vote.</summary>
    public static string WhyNoVote(RecoveryStatusResponse recovery) => (recovery.IsFounded, string.Join(", ", recovery.Awaited)) switch
    {
        (false, "") => "The founders are founding the cluster. If this lasts, look for a broken link with 'akkakv status'.",
        (false, var absent) => $"The cluster is not founded, so the node serves only plain requests. It waits for {absent}. Start every "
            + "founder, or give the missing ones up with 'akkakv cluster refound'.",
        (true, "") => "The node is catching up with the other owners, and does not vote yet. Keep them running.",
        (true, var absent) => $"The node does not vote until it has caught up with {absent}. Bring every member back, or remove a lost "
            + "one with 'akkakv cluster leave NODE --dead'.",
    };

    private async Task<bool> PassesTrialAsync()
    {
        _trial ??= gateway.AskAsync<GatewayTrialResponse>(to => new GatewayTrialRequest(servesCommands, to), default).AsTask();
        await ((Task)_trial).WaitAsync(TrialWait, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_trial.IsCompleted)
        {
            GatewayTrialResponse? ended = await _trial;
            (_servesInTime, _lastFailure, _trial) = (ended is { Failure: null }, ended?.Failure, null);
        }

        return _servesInTime;
    }
}
