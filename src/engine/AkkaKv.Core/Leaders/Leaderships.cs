using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Leaders;

/// <summary>The host of a node's members should make a pass. Any actor of its event loop may send it.</summary>
internal sealed record PassDue : Message
{
    public static PassDue Instance { get; } = new();
}

/// <summary>The terms in which this node leads, and what they share.</summary>
internal sealed class Leaderships(GatewayOptions gateway, ReplicaOptions replica)
{
    private readonly List<Leadership> _all = [];

    public GatewayOptions Gateway => gateway;

    public ReplicaOptions Replica => replica;

    /// <summary>Called before the first <see cref="Begin"/>, and at each change.</summary>
    public void Adopt(RingSnapshot ring, IReadOnlySet<NodeId> reachable) => throw new NotImplementedException();

    /// <summary>The member has become the leader.</summary>
    public Leadership Begin(IActorContext context, Group group, RaftMember member) => throw new NotImplementedException();

    /// <returns>False for a message that is not for the leaders. After true the host makes a pass.</returns>
    public bool TryReceive(IActorContext context, Message message) => throw new NotImplementedException();

    /// <summary>Adds a response to those of this pass. The host uses it too, for requests that no leader takes.</summary>
    public void Respond(Address to, ulong origin, in LeaderResponse response) => throw new NotImplementedException();

    /// <summary>Sends the responses. It ends each pass.</summary>
    public void Flush(IActorContext context) => throw new NotImplementedException();

    /// <summary>Runs a task within the handler of another actor of this event loop.</summary>
    /// <returns>Null when nothing was done, because this node does not lead in that term, or the task would have to wait.</returns>
    public KvResult<OperationResult[]>? TryHold(IActorContext context, LogName log, ulong term, HoldTask task) => throw new NotImplementedException();
}
