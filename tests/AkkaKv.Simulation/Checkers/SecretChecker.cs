using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks the secret of each ring that a gateway gets. With two secrets, nodes would refuse each other's contexts.</summary>
internal sealed class SecretChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "all gateways get the same secret, only at level 5, and no later ring lacks it";

    private RingTopology? _first;

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (to.Role != ActorRole.Gateway || message is not RingChanged { Ring.Topology: var ring })
            return;
        if (ring.Secret is not null && ring.Formats < FormatLevel.OneProtocol)
            world.Fail(Promise, $"{to.Node} has a secret in ring {ring.Epoch}, at level {ring.Formats}");
        _first ??= ring.Secret is null ? null : ring;
        if (_first is not null && ring.Secret != _first.Secret && (ring.Secret is not null || ring.Epoch >= _first.Epoch))
            world.Fail(Promise, $"ring {ring.Epoch} of {to.Node} lacks the secret of ring {_first.Epoch}");
    }

    public void ClusterRestarted() => _first = null;
}
