using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaKv.Persistence.Layouts;

namespace AkkaKv.Persistence;

/// <summary>The <see cref="EntityFence"/> of each actor that uses a journal. It lives as long as the actor's reference.</summary>
internal sealed class EntityFences
{
    private static readonly AsyncLocal<IActorRef?> Caller = new();

    private readonly ConditionalWeakTable<IActorRef, EntityFence> _fences = [];

    /// <summary>Names the actor of the request that a plugin handles next. Akka does not pass it to the plugin's methods.</summary>
    public static void Serve(IActorRef? actor) => Caller.Value = actor;

    /// <summary>That of the present request's actor.</summary>
    public EntityFence Of(string persistenceId) =>
        Caller.Value is { } actor && _fences.TryGetValue(actor, out EntityFence? known) && known.PersistenceId == persistenceId
            ? known
            : Renew(persistenceId);

    /// <summary>The present request's actor recovers, so it has no state of an earlier entity.</summary>
    public EntityFence Renew(string persistenceId)
    {
        var fence = new EntityFence(persistenceId);
        if (Caller.Value is { } actor)
            _fences.AddOrUpdate(actor, fence);
        return fence;
    }
}
