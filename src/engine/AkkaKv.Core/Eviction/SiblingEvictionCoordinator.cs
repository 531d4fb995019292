using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Eviction;

/// <summary>The read has failed or found no record, so no delete was sent.</summary>
internal sealed record SiblingsKept : Message;

/// <summary>Reads a key that may have siblings, and deletes all of them with one tombstone. It passes the delete's response on.</summary>
/// <remarks>
/// A delete without the read would bring an older value back:
/// 1. A put stores 1 on B and C.
/// 2. A later put without a context stores 2 on A and B, beside it. Readers take the newest sibling.
/// 3. A deletes what it holds, and readers find 1.
/// </remarks>
internal sealed class SiblingEvictionCoordinator(EntryKey key, Address gateway, Address replyTo) : Actor
{
    private static readonly RequestOptions Read = new() { WithoutValues = true };
    private static readonly RequestOptions Delete = new() { WithoutContext = true };

    public override void Start(IActorContext context) => context.Send(gateway, new GatewayGetRequest(key, Read, context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GetResponse { Result.ValueOrDefault.Context: { } seen }:
                context.Send(gateway, new GatewayDeleteRequest(key, seen, Delete, context.Self) { KeepsUnseen = true });
                break;
            case GetResponse: End(context, new SiblingsKept()); break;
            case PutResponse: End(context, message); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void End(IActorContext context, Message outcome)
    {
        context.Send(replyTo, outcome);
        context.Stop();
    }
}
