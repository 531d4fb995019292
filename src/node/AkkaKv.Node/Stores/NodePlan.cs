using AkkaKv.Api.Overview;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Security;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Stores;

/// <summary>The parts of a node.</summary>
/// <param name="Actors">The parts that the actors need; it must have as many gateways as there are loops.</param>
/// <param name="Loops">The number of event loops over which the actors are spread: see <see cref="AkkaKv.Core.Hosting.LoopRoute"/>.</param>
/// <param name="Store">The options of the store.</param>
/// <param name="DataDirectory">The directory of the log. Null keeps everything in memory.</param>
/// <param name="SiblingsWarn">The node logs a write that leaves this many concurrent values.</param>
/// <param name="Log">Writes events for the operator. Works on any thread.</param>
internal sealed record NodePlan(
    NodeOptions Actors,
    int Loops,
    StoreOptions Store,
    string? DataDirectory,
    int SiblingsWarn,
    Action<NodeEvent> Log)
{
    /// <summary>The node has received a cluster's configuration, and requests to join.</summary>
    public bool IsJoining { get; init; }

    /// <summary>Holds the log of a node without a <see cref="DataDirectory"/>, as in a test store; null for no log then.</summary>
    public IStoreDisk? Disk { get; init; }

    /// <summary>Certificates, users and audit log; null for none of them.</summary>
    public NodeSecurity? Security { get; init; }

    /// <summary>A package may keep the hints in a database, and checks where they are.</summary>
    public bool KeepsHintsElsewhere { get; init; }

    /// <summary>The time between two purges without a command; zero for none.</summary>
    internal TimeSpan PurgeInterval { get; init; } = TimeSpan.FromDays(3);

    /// <summary>The last events of <see cref="Log"/>; null when they are not kept.</summary>
    internal RecentEvents? RecentEvents { get; init; }

    /// <summary>The settings that a new member needs too; null for a plan that was not made from settings.</summary>
    internal JoinSettings? Shared { get; init; }

    /// <summary>The node has TLS, and its settings list its members with https only.</summary>
    internal bool ServesHttps { get; init; }

    /// <summary>The node has a port for Redis or memcached.</summary>
    internal bool TakesCommands { get; init; }

    /// <summary>The plan for a node with this store. The configuration in the store takes precedence.</summary>
    internal NodePlan With(NodeStore store)
    {
        NodeOptions actors = Actors with { StoreId = store.Identity.VoterId };
        if ((store.Configuration ?? Actors.Configuration) is not { } known)
            return this with { Actors = actors };
        return this with
        {
            Actors = actors with
            {
                Configuration = known,
                Topology = known.Ring,
                Gateway = actors.Gateway with { Places = PlacesOf(known, actors) },
            },
        };
    }

    // A member without a place in the configuration, for example one that joins, keeps the place from the settings.
    private static MemberPlace[] PlacesOf(ClusterConfiguration known, NodeOptions actors)
    {
        var places = new SortedDictionary<NodeId, MemberPlace>();
        foreach (MemberPlace place in actors.Gateway.Places)
            places[place.Node] = place;
        foreach (RingMember member in known.Everyone.Where(member => member.Endpoint.Length > 0))
            places[member.Node] = new MemberPlace(member.Node, member.Endpoint, member.Http.Length > 0 ? member.Http : null);
        return [.. places.Values];
    }
}
