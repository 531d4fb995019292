using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;

namespace AkkaKv.Persistence;

/// <summary>Answers a write as Akka's protocol requires: the outcome of the batch, and then one message for each of its items.</summary>
internal static class JournalReplies
{
    /// <param name="request">Its items are atomic writes, and the markers of <c>DeferAsync</c>.</param>
    /// <param name="writing">Has a rejection or null for each atomic write.</param>
    /// <param name="journal">The sender of the outcome.</param>
    public static async Task SendAsync(WriteMessages request, Task<IImmutableList<Exception?>> writing, IActorRef journal)
    {
        (IImmutableList<Exception?> rejections, Exception? failure) = (ImmutableArray<Exception?>.Empty, null);
        try
        {
            rejections = await writing;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            failure = cause;
        }

        (IActorRef actor, int instance, int writes) = (request.PersistentActor, request.ActorInstanceId, 0);
        int all = request.Messages.Count(static item => item is AtomicWrite);
        actor.Tell(failure is null ? WriteMessagesSuccessful.Instance : new WriteMessagesFailed(failure, all), journal);
        foreach (IPersistentEnvelope item in request.Messages)
        {
            if (item is not AtomicWrite)
            {
                actor.Tell(new LoopMessageSuccess(item.Payload, instance), item.Sender);
                continue;
            }

            Exception? rejection = rejections.ElementAtOrDefault(writes++);
            foreach (IPersistentRepresentation one in (IEnumerable<IPersistentRepresentation>)item.Payload)
            {
                IJournalResponse reply = failure is not null ? new WriteMessageFailure(one, failure, instance)
                    : rejection is not null ? new WriteMessageRejected(one, rejection, instance)
                    : new WriteMessageSuccess(one, instance);
                actor.Tell(reply, one.Sender);
            }
        }
    }
}
