using AkkaKv.Api;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>The members that a stand-alone node contacts to join the Akka cluster.</summary>
internal static class AkkaSeeds
{
    /// <summary>
    /// The seeds of the settings, or all known members in an order that is the same on all nodes. The first one founds the Akka cluster
    /// if no other responds. The port of a member's Akka.Remote is its peer port plus <see cref="NodeSettings.AkkaPortOffset"/>.
    /// </summary>
    /// <param name="known">The cluster in the node's store; null when there is none yet.</param>
    /// <param name="silent">Members to leave out; without effect on the seeds of the settings.</param>
    /// <returns><c>host:port</c> of each.</returns>
    public static IEnumerable<string> Of(NodeSettings settings, ClusterStatus? known, IReadOnlySet<string>? silent = null)
    {
        if (settings.Akka.Seeds.Count > 0)
            return settings.Akka.Seeds;
        HashSet<string> moved = MovedOf(known);
        ClusterMember[] listed = [.. settings.Cluster.Members.Where(own => own.Name == settings.Node.Name || !moved.Contains(own.Name))];
        IEnumerable<(string Name, string Endpoint)> members = known is { ClusterId.Length: > 0 }
            ? known
                .Everyone()
                .Select(member => (member.Name, listed.FirstOrDefault(own => own.Name == member.Name)?.Endpoint ?? member.Endpoint))
            : listed.Select(member => (member.Name, member.Endpoint));
        return members
            .Where(member => member.Endpoint.Length > 0 && silent?.Contains(member.Name) != true)
            .Select(member => SeedOf(member.Name, member.Endpoint, settings));
    }

    /// <summary>Whether this node is the seed that founds the Akka cluster if no other member is in one.</summary>
    public static bool IsFounder(NodeSettings settings, ClusterStatus? known) =>
        Of(settings, known).FirstOrDefault() == SeedOf(settings.Node.Name!, settings.Self!.Endpoint, settings);

    // The settings may still have the former address of these members.
    private static HashSet<string> MovedOf(ClusterStatus? known) =>
        known is not null && ConfigurationCodec.TryDecode(known.Encoded, out ClusterConfiguration? configuration)
            ? [.. configuration.Everyone.Where(member => member.IsMoved).Select(member => member.Node.Name)]
            : [];

    private static string SeedOf(string name, string endpoint, NodeSettings settings)
    {
        int colon = endpoint.LastIndexOf(':');
        int port = name == settings.Node.Name
            ? settings.AkkaPort
            : int.Parse(endpoint.AsSpan(colon + 1), System.Globalization.CultureInfo.InvariantCulture) + NodeSettings.AkkaPortOffset;
        return $"{endpoint[..colon]}:{port}";
    }
}
