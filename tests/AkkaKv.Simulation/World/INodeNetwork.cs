using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>The connections between the nodes, as processes use them.</summary>
internal interface INodeNetwork
{
    /// <summary>An actor sends a message to another node.</summary>
    void Send(NodeLifecycle from, Address to, Message message, int operation);

    /// <summary>A node's actors say which peers it must be connected to.</summary>
    void Want(SimNode node, PeersWanted wanted);

    /// <summary>A process is about to start with a configuration; null for the list of the first members.</summary>
    void NodeStarts(SimNode node, ClusterConfiguration? configuration);

    /// <summary>A process has started.</summary>
    void NodeUp(SimNode node);

    /// <summary>A process has died.</summary>
    /// <param name="silently">With its machine: its peers are not told and find out by themselves.</param>
    void NodeDown(SimNode node, bool silently);
}
