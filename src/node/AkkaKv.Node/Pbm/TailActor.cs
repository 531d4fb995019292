using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Pbm;

/// <summary>Turns the events of the Akka cluster into the lines of one <c>cluster tail</c>.</summary>
internal sealed class TailActor(ChannelWriter<string> lines, TimeProvider clock) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent changed: Write(message, changed.Member.Address); break;
            case ClusterEvent.ReachabilityEvent changed: Write(message, changed.Member.Address); break;
            case ClusterEvent.LeaderChanged changed: Write(message, changed.Leader); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PreStart() => _cluster.Subscribe(
        Self,
        ClusterEvent.InitialStateAsEvents,
        typeof(ClusterEvent.IMemberEvent),
        typeof(ClusterEvent.ReachabilityEvent),
        typeof(ClusterEvent.LeaderChanged));

    protected override void PostStop()
    {
        lines.TryComplete();
        _cluster.Unsubscribe(Self);
    }

    private void Write(object change, Address? member)
    {
        if (!lines.TryWrite($"{clock.GetUtcNow():u} | {change.GetType().Name} | {member}"))
            lines.TryComplete(new CommandException(PbmEnd.Unavailable, "Events were lost, because the client reads too slowly. Retry."));
    }
}
