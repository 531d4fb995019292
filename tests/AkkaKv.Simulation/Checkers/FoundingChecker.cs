using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Compares the first message of a log that each process sends with the configuration that its node has.</summary>
internal sealed class FoundingChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "no owner votes before all founders have met";

    private readonly HashSet<NodeLifecycle> _voters = [];

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is RaftEnvelopes && _voters.Add(process)
            && (StoredConfiguration.Of(process.Store) ?? process.Node.StartsWith) is not { ClusterId: not 0 })
            world.Fail(Promise, $"{process.Node.Id} takes part in a log, and knows no founding");
    }
}
