using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>Loses the messages between nodes that a test chooses. The nodes stay connected.</summary>
internal sealed class LossyNetwork(INodeNetwork inner) : INodeNetwork
{
    /// <summary>Gets the sender, the receiver and the message; of a batch each message of a log, or each task. Null loses none.</summary>
    public Func<NodeId, Address, object, bool>? Loses { get; set; }

    public static LossyNetwork Of(SimWorld world) => (LossyNetwork)(world.Network = new LossyNetwork(world.Network));

    public void Send(NodeLifecycle from, Address to, Message message, int operation)
    {
        Message? kept = message switch
        {
            RaftEnvelopes batch => batch with { Envelopes = Array.FindAll(batch.Envelopes, one => Keeps(one.Message)) },
            LeaderRequests batch => batch with { Requests = Array.FindAll(batch.Requests, one => Keeps(one.Task)) },
            _ => Keeps(message) ? message : null,
        };
        if (kept is not (null or RaftEnvelopes { Envelopes: [] } or LeaderRequests { Requests: [] }))
            inner.Send(from, to, kept, operation);

        bool Keeps(object part) => Loses?.Invoke(from.Node.Id, to, part) is not true;
    }

    public void Want(SimNode node, PeersWanted wanted) => inner.Want(node, wanted);

    public void NodeStarts(SimNode node, ClusterConfiguration? configuration) => inner.NodeStarts(node, configuration);

    public void NodeUp(SimNode node) => inner.NodeUp(node);

    public void NodeDown(SimNode node, bool silently) => inner.NodeDown(node, silently);
}
