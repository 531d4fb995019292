using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Reads, puts and deletes from the facades of this node that share a coordinator. Each has its own response.</summary>
public sealed record GatewayBatchRequest(Message[] Requests) : Message;

/// <summary>The keys that a gateway has planned while it handles one message.</summary>
internal sealed class QuorumBatch(RingAdoption adoption)
{
    private readonly List<KeyQuorum> _keys = [];

    public void Add(KeyQuorum key)
    {
        adoption.Begin();
        _keys.Add(key);
    }

    /// <summary>Starts their coordinator, if there are any.</summary>
    public void Start(IActorContext context)
    {
        if (_keys.Count == 0)
            return;
        context.Spawn(ActorRole.Request, new QuorumCoordinator([.. _keys]));
        _keys.Clear();
    }
}
