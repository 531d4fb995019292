using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Loops;

namespace AkkaKv.Node.Pbm;

/// <summary>The node and the actor system that commands act on.</summary>
/// <param name="Tls">Null without certificates.</param>
/// <param name="System">The present actor system; a server replaces it.</param>
internal sealed record CommandTarget(IAkkaKvNode Node, NodeTls? Tls, Func<ActorSystem> System, TimeProvider Clock)
{
    public required Func<IReadOnlyList<BackupProgress>> Backups { get; init; }

    /// <summary>Empty until the store has opened.</summary>
    public required Func<IReadOnlyList<EventLoop>> Loops { get; init; }

    /// <summary>
    /// Lets a server that has left start a new actor system. That joins at the task's address, or for null at the server's seeds.
    /// Null in a program, whose node ends with its actor system.
    /// </summary>
    public Action<Task<Address?>>? Rejoin { get; init; }

    /// <summary>Whether a command that removes a member stages its leave, because the member events do not.</summary>
    public bool StagesLeaves { get; init; }

    /// <summary>It may have terminated.</summary>
    public Cluster Cluster => ((ExtendedActorSystem)System()).Provider is IClusterActorRefProvider
        ? Cluster.Get(System())
        : throw new CommandException(PbmEnd.Invalid, "This actor system has no cluster. Add WithClustering to the program.");

    public Cluster RunningCluster => Cluster is { IsTerminated: false } cluster ? cluster : throw Ended();

    public ExtendedActorSystem RunningSystem =>
        System() is ExtendedActorSystem { WhenTerminated.IsCompleted: false } system ? system : throw Ended();

    public CommandException Ended() => new(
        PbmEnd.Unavailable,
        $"This node is no longer in the Akka cluster. {(Rejoin is null ? "Restart the program" : "Run 'akkakv pbm cluster join'")}.");
}
