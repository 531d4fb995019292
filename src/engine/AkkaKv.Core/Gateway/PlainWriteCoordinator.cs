using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>A plain write has its quorum. The origin brings it into its key's log, and then sends the response to the client.</summary>
/// <param name="Deadline">On the monotonic clock.</param>
internal sealed record PlainWriteStored(StoreKey Key, Quorum Quorum, PutResponse Response, Address ReplyTo, TimeSpan Deadline) : Message;

/// <summary>Takes the response to a plain write in a bucket that takes commands.</summary>
/// <remarks>A leader runs those commands on its own copy. So it must have merged the write before its client sends the next one.</remarks>
internal sealed class PlainWriteCoordinator(StoreKey key, Quorum quorum, Address client, Address origin, TimeSpan deadline) : Actor
{
    public override void Receive(IActorContext context, Message message)
    {
        if (message is not PutResponse response)
            return; // Reply to a different request; ignore.
        if (response.Result.IsSuccess)
            context.Send(origin, new PlainWriteStored(key, quorum, response, client, deadline));
        else
            context.Send(client, response);
        context.Stop();
    }
}
