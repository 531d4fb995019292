using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>The earlier commands of a key have ended.</summary>
internal sealed record TurnCame : Message;

/// <summary>Lets the unordered commands of a key run one after the other on this node, so that a lone node counts correctly.</summary>
/// <remarks>Invariant: a key has a queue exactly while one of its commands runs. The gateway bounds the commands.</remarks>
internal sealed class UnorderedTurns
{
    private readonly Dictionary<StoreKey, Queue<Address>> _waiting = [];

    public static UnorderedTurns Of(IActorContext context) =>
        context.Shared.Find<UnorderedTurns>() ?? context.Shared.Add(new UnorderedTurns());

    /// <returns>False when the caller must wait for <see cref="TurnCame"/>.</returns>
    public bool TryEnter(IActorContext context, StoreKey key)
    {
        if (_waiting.TryAdd(key, []))
            return true;
        _waiting[key].Enqueue(context.Self);
        return false;
    }

    public void Leave(IActorContext context, StoreKey key)
    {
        if (_waiting[key].TryDequeue(out Address next))
            context.Send(next, new TurnCame());
        else
            _waiting.Remove(key);
    }
}
