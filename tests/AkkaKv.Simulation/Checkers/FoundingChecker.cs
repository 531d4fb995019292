using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Compares the first vote of each process with the configuration that its node has.</summary>
internal sealed class FoundingChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "no owner votes before all founders have met";

    private readonly HashSet<NodeLifecycle> _voters = [];

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is VotingAllowed && from.Role == ActorRole.Recovery && _voters.Add(process)
            && (StoredConfiguration.Of(process.Store) ?? process.Node.StartsWith) is not { ClusterId: not 0 })
            world.Fail(Promise, $"{process.Node.Id} votes in partition {to.Number}, and knows no founding");
    }
}
