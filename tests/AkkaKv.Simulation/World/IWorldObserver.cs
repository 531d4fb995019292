using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Ids;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Watches a world while it runs, as the checkers do. The world knows nothing of what an observer concludes; an observer
/// reports a broken promise with <see cref="SimWorld.Fail"/>.
/// </summary>
internal interface IWorldObserver
{
    /// <summary>An actor sends a message. The process may die before it leaves.</summary>
    void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
    }

    /// <summary>A client hands a request to a running process.</summary>
    void RequestPosted(IKeyRequest request)
    {
    }

    /// <summary>A write is about to be handed to a store.</summary>
    void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
    }

    /// <summary>A removal is about to be handed to a store.</summary>
    void RemovalStaged(SimNode node, NodeStore store, StoreRemoveRequest removal)
    {
    }

    /// <summary>A store answers a read.</summary>
    void ReadAnswered(SimNode node, StoreReadRequest read, StoreReadResponse answer)
    {
    }

    /// <summary>A store completes a write or a removal.</summary>
    void WriteAnswered(SimNode node, Address to, StoreWriteResponse answer)
    {
    }

    /// <summary>A store reports that its sequence is synced up to a number.</summary>
    void SequenceSynced(SimNode node, ulong number)
    {
    }

    /// <summary>A node's disk has lost what was not synced.</summary>
    void PowerLost(SimNode node)
    {
    }

    /// <summary>A process has opened its store; its actors have not started yet.</summary>
    void StoreOpened(SimNode node, NodeStore store)
    {
    }

    /// <summary>A node's disk was replaced, or lost what a weaker durability does not keep.</summary>
    void DataLost(SimNode node)
    {
    }

    /// <summary>The actors of a process have started.</summary>
    void ProcessStarted(NodeLifecycle life)
    {
    }

    /// <summary>A process has died.</summary>
    void ProcessDied(SimNode node)
    {
    }

    /// <summary>A node takes a configuration for decided. Called again for each node that does.</summary>
    void ConfigurationSeen(ClusterConfiguration configuration)
    {
    }

    /// <summary>No node remembers the cluster any more: it is founded again.</summary>
    void ClusterRestarted()
    {
    }

    /// <summary>A client received the value of an operation under a dot.</summary>
    void ValueShown(Dot dot, int operation)
    {
    }

    /// <summary>A client received the unique ids that it asked for.</summary>
    /// <param name="maker">The number of the actor that was asked.</param>
    void IdsReceived(SimNode node, ulong maker, int count, IReadOnlyList<IdRange> ranges)
    {
    }
}
