using Akka.Actor;

namespace AkkaKv.Node.Hosting;

/// <summary>Tells other processes whether this one has a store. A gateway responds alike for none and for one that opens.</summary>
/// <remarks>The request is the cluster's name, and the response the state and the node's name. Every release can receive text.</remarks>
internal sealed class StoreStateActor(string cluster, string node, Func<StoreState> state) : UntypedActor
{
    public const string ActorName = "akkakv-store-state";

    private static readonly TimeSpan RepeatPause = TimeSpan.FromMilliseconds(500);

    public static async Task<StoreAnswer> AskAsync(ActorSystem system, Address other, string cluster, TimeSpan timeout)
    {
        try
        {
            ActorSelection actor = system.ActorSelection(new RootActorPath(other) / "user" / ActorName);
            IActorRef? asker = null;
            Task<string> answer = actor.Ask<string>(Question, timeout, CancellationToken.None);

            // Akka drops a message for a process that is not up yet, and for some seconds after a failed connection.
            while (!answer.IsCompleted)
            {
                await ((Task)answer).WaitAsync(RepeatPause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!answer.IsCompleted)
                    actor.Tell(cluster, asker);
            }

            return (await answer).Split(' ') is [var first, var name, ..] && Enum.TryParse(first, out StoreState known)
                ? new StoreAnswer(name, known)
                : new StoreAnswer(other.ToString(), StoreState.MayExist);

            object Question(IActorRef replyTo)
            {
                asker = replyTo;
                return cluster;
            }
        }
        catch (AskTimeoutException)
        {
            return new StoreAnswer(other.ToString(), StoreState.Silent);
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is string asked)
            Sender.Tell($"{(asked == cluster ? state() : StoreState.Joins)} {node}", Self);
        else
            Unhandled(message);
    }
}
