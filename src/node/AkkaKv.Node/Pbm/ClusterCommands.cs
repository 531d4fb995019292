using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands that show the Akka cluster.</summary>
internal static class ClusterCommands
{
    // A tail begins with an event for each member.
    private const int UnsentEventsMax = 4096;

    public static Task ShowAsync(CommandCall call)
    {
        ClusterEvent.CurrentClusterState state = call.Target.RunningCluster.State;
        return call.ListAsync(state.Members.Select(member => LineOf(member, state)), "nodes");
    }

    public static Task StatusAsync(CommandCall call)
    {
        Cluster cluster = call.Target.RunningCluster;
        return call.WriteAsync(LineOf(Find(cluster, call[PbmOption.Member]), cluster.State));
    }

    public static Task LeaderAsync(CommandCall call) => call.WriteAsync(call.Target.RunningCluster.State.Leader?.ToString()
        ?? throw new CommandException(PbmEnd.NotFound, "This node knows no leader. Check 'akkakv pbm cluster show'."));

    public static async Task TailAsync(CommandCall call)
    {
        Cluster cluster = call.Target.RunningCluster;
        var events = Channel.CreateBounded<string>(UnsentEventsMax);
        IActorRef tail = cluster.System.SystemActorOf(
            Props.Create(() => new TailActor(events.Writer, call.Target.Clock)), $"akkakv-tail-{Guid.NewGuid():n}");
        try
        {
            await foreach (string line in events.Reader.ReadAllAsync(call.Cancellation))
                await call.WriteAsync(line);
            throw call.Target.Ended();
        }
        finally
        {
            tail.Tell(PoisonPill.Instance);
        }
    }

    /// <param name="name">An address or a node's name; null for this member.</param>
    public static Member Find(Cluster cluster, string? name)
    {
        name ??= $"{cluster.SelfAddress}";
        return cluster.State.Members.Where(member => $"{member.Address}" == name || NodeRoles.NameOf(member) == name).ToArray() switch
        {
            [var member] => member,
            [] => throw new CommandException(PbmEnd.NotFound, $"{name} is not in the Akka cluster. Check 'akkakv pbm cluster show'."),
            _ => throw new CommandException(PbmEnd.Invalid, $"Several members are {name}. Use an address of 'akkakv pbm cluster show'."),
        };
    }

    private static string LineOf(Member member, ClusterEvent.CurrentClusterState state) =>
        $"{member.Address} | [{string.Join(',', member.Roles.Order(StringComparer.Ordinal))}] | {EnumText.Of(member.Status)} | "
        + $"{(state.Unreachable.Contains(member) ? "unreachable" : "")} | {member.AppVersion}";
}
