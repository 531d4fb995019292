namespace AkkaKv.Core.Kernel;

internal static class StoreSending
{
    /// <summary>Sends a message to the store of the actor's own node.</summary>
    public static void SendToStore(this IActorContext context, Message message) =>
        context.Send(new Address(context.Self.Node, ActorRole.Store, 0), message);
}
