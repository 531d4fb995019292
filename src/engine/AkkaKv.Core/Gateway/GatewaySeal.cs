using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Changes a gateway from the provisional seal to the one with the cluster's secret. See ADR 140.</summary>
/// <remarks>A seal never changes, so a request that is under way keeps the one with which it was planned.</remarks>
internal sealed class GatewaySeal
{
    /// <summary>How long the contexts that clients hold during an upgrade stay valid.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private readonly ContextSeal _first;
    private bool _hasServedCluster;
    private ClusterSecret? _secret;
    private TimeSpan _graceEnd = TimeSpan.MaxValue;

    public GatewaySeal(GatewayOptions options) =>
        Current = _first = new ContextSeal(options.ContextSecret.Span) { IsProvisional = options.IsSecretProvisional };

    public ContextSeal Current { get; private set; }

    public void Adopt(RingTopology ring, TimeSpan now)
    {
        if (!_first.IsProvisional || _secret is not null)
            return;
        if (ring.Secret is null)
        {
            _hasServedCluster |= ring.IsFounded;
            return;
        }

        // Any client can make provisional tokens. So a new cluster has no grace, and a restart begins none.
        (_secret, Current) = (ring.Secret, _first.ReplacedBy(ring.Secret, acceptsFormer: _hasServedCluster));
        _graceEnd = _hasServedCluster ? now + Grace : TimeSpan.MaxValue;
    }

    public void EndGraceIfDue(TimeSpan now)
    {
        if (now >= _graceEnd)
            (Current, _graceEnd) = (_first.ReplacedBy(_secret!, acceptsFormer: false), TimeSpan.MaxValue);
    }
}
