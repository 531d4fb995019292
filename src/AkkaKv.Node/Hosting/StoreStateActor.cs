using Akka.Actor;

namespace AkkaKv.Node.Hosting;

/// <summary>Tells other processes whether this one has a store. A gateway responds alike for none and for one that opens.</summary>
/// <remarks>The request is the cluster's name, and the response the state and the node's name. Every release can receive text.</remarks>
internal sealed class StoreStateActor(string cluster, string node, Func<StoreState> state) : UntypedActor
{
    public const string ActorName = "akkakv-store-state";

    public static async Task<StoreAnswer> AskAsync(ActorSystem system, Address other, string cluster, TimeSpan timeout)
    {
        try
        {
            string text = await system.ActorSelection(new RootActorPath(other) / "user" / ActorName).Ask<string>(cluster, timeout);
            return text.Split(' ') is [var first, var name, ..] && Enum.TryParse(first, out StoreState known)
                ? new StoreAnswer(name, known)
                : new StoreAnswer(other.ToString(), StoreState.MayExist);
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
