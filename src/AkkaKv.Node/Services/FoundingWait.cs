using AkkaKv.Api;
using AkkaKv.Core.Node;

namespace AkkaKv.Node.Services;

/// <summary>
/// Delays the first readiness of a founder until it votes and its cluster has agreed on a format level, so that the first clients get
/// the guarantees of that level. The delay is limited, because the agreement needs all members and requests do not.
/// </summary>
internal sealed class FoundingWait(NodeOptions actors, TimeProvider clock)
{
    /// <summary>Enough to connect to the members that run.</summary>
    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(2);

    /// <summary>Enough for two decisions on busy machines.</summary>
    private static readonly TimeSpan AgreeMax = TimeSpan.FromSeconds(10);

    private long _startedAt = clock.GetTimestamp();
    private volatile bool _isOver = actors.Configuration is not null;

    /// <summary>The node begins to connect.</summary>
    public void Start() => Volatile.Write(ref _startedAt, clock.GetTimestamp());

    /// <summary>Called when the node is otherwise ready. Once true it stays true.</summary>
    public bool IsOver(ClusterStatus? status, bool reachesAll, bool mayVote = true)
    {
        if ((mayVote && HasAgreed(status)) || clock.GetElapsedTime(Volatile.Read(ref _startedAt)) >= (reachesAll ? AgreeMax : ConnectMax))
            _isOver = true;
        return _isOver;
    }

    private bool HasAgreed(ClusterStatus? status) =>
        status is { ClusterId.Length: > 0, Formats: { } formats } && formats.Level == formats.Required
        && status.Progress.Any(member => member.Node == actors.Self.Name && member.EnteredEpoch == status.Epoch);
}
