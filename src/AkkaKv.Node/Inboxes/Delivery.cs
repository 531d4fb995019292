using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;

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

    public Delivery(object completion)
    {
        Role = default;
        Number = 0;
        _payload = completion;
    }

    public ActorRole Role { get; }

    public ulong Number { get; }

    /// <summary>No actor has role 0.</summary>
    public bool IsCompletion => Role == default;

    public object Completion => _payload;

    /// <summary>The key of a single command; null for any other entry.</summary>
    public StoreKey? CommandKey => _payload is GatewayRunRequest { Commands: [var only] } ? only.Key : (_payload as OrderRequest)?.Key;

    // Only the constructor above makes entries that are not completions.
    public Message Message => System.Runtime.CompilerServices.Unsafe.As<Message>(_payload);
}
