using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Node.Inboxes;

/// <summary>One entry of an inbox: a message with its receiver, an actor of this node, or the completion of a service.</summary>
internal readonly struct Delivery
{
    private readonly object _payload;

    public Delivery(ActorRole role, ulong number, Message message)
    {
        Role = role;
        Number = number;
        _payload = message;
    }

    public Delivery(object completion) => _payload = completion;

    public ActorRole Role { get; }

    public ulong Number { get; }

    /// <summary>No actor has role 0.</summary>
    public bool IsCompletion => Role == default;

    public object Completion => _payload;

    /// <summary>The one key that its handling looks up; else null.</summary>
    public StoreKey? Key => _payload switch
    {
        GatewayRunRequest { Commands: [var only] } => only.Key,
        GatewayGetRequest get => get.Hashed,
        GatewayPutRequest put => put.Hashed,
        ReplicaReadRequest read => read.Key,
        ReplicaMergeRequest merge => merge.Key,
        _ => null,
    };

    // Only the constructor above makes entries that are not completions.
    public Message Message => System.Runtime.CompilerServices.Unsafe.As<Message>(_payload);
}
