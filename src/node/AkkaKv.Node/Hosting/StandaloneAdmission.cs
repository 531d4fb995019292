using AkkaKv.Api;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Hosting;

/// <summary>
/// Decides how a stand-alone node starts when its store is open: as a configured member, as
/// the founder of a cluster, as a node that requests to join, or as a member that restarts. The configuration in the data directory takes
/// precedence.
/// </summary>
/// <param name="waits">Receives the reason for a wait; empty when there is none.</param>
internal sealed class StandaloneAdmission(
    NodeSettings options, NodeStore store, IClusterContact cluster, TimeProvider clock, Action<string> say, Action<string> waits)
{
    private static readonly TimeSpan AskPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SayPause = TimeSpan.FromSeconds(10);

    /// <summary>Null for a node that does not found a cluster alone.</summary>
    public FormerPeers? FormerPeers { get; init; }

    private LocalNodeOptions Node => options.Node;

    private bool Joins => Node.Join.Count > 0;

    /// <summary>The configuration to start with (null for the member list), and whether the node requests to join.</summary>
    /// <exception cref="NodeRefusedException">The directory or the settings do not fit.</exception>
    public async Task<(ClusterConfiguration? Configuration, bool IsJoining)> DecideAsync(CancellationToken cancellation)
    {
        if (store.Configuration is { } stored)
            return await GoOnAsync(stored, cancellation);
        if ((Node.Bootstrap || Joins) && store.HoldsData)
        {
            throw new NodeRefusedException(
                NodeRefusal.Cluster,
                $"A node that {(Joins ? "joins a cluster" : "founds a cluster")} must have an empty data directory; "
                    + $"{store.Identity.Directory} has data of cluster '{store.Identity.Cluster}'. Choose another one with "
                    + "--data, or start the node with its former settings.");
        }

        if (Joins)
            return (await JoinAsync(Node.Join, cancellation), true);
        if (!store.HoldsData && await FindMembersAsync(cancellation) is [_, ..] members)
            return (await JoinAsync([.. members.Union(Node.PossibleMembers)], cancellation), true);
        ClusterOptions configured = options.Cluster;
        if (!Node.Bootstrap && configured.Members.Count < configured.N)
            throw new NodeRefusedException(
                NodeRefusal.Configuration, OptionsChecks.TooFewMembers(configured) + " Or found a cluster that grows with --bootstrap.");
        if (FormerPeers is not null && await FormerPeers.ListenAsync(cancellation) is { } member)
        {
            throw new NodeRefusedException(
                NodeRefusal.Cluster,
                $"{store.Identity.Directory} is empty, but {member.Node} expects {Node.Name} as a member of cluster "
                    + $"{member.ClusterId:x16}. The node founds no second cluster. Start it without --bootstrap, and with --join and "
                    + $"the URL of {member.Node}.");
        }

        return (null, false);
    }

    // Founding needs every founder. So an empty founder of an existing cluster has lost its disk, and its list may be outdated.
    // If all founders have lost theirs, only the later members know the cluster.
    private async Task<Uri[]> FindMembersAsync(CancellationToken cancellation)
    {
        string?[] ids = await Task.WhenAll(Node.PossibleMembers.Select(node => cluster.ClusterIdOfAsync(node, cancellation)));
        return [.. Node.PossibleMembers.Where((_, at) => !string.IsNullOrEmpty(ids[at]))];
    }

    private async Task<(ClusterConfiguration?, bool)> GoOnAsync(ClusterConfiguration stored, CancellationToken cancellation)
    {
        if (Node.Bootstrap)
        {
            throw new NodeRefusedException(
                NodeRefusal.Cluster,
                $"--bootstrap needs an empty directory, but {store.Identity.Directory} has epoch {stored.Epoch} of "
                    + $"cluster {stored.ClusterId:x16}. Remove --bootstrap to start the node, or choose another "
                    + "directory with --data.");
        }

        if (!Joins)
        {
            SayWhatDiffers(stored);
            return (stored, false);
        }

        await RequireSameClusterAsync(stored, cancellation);
        if (IsWaitingToJoin(stored, Node.Name!))
            return (await JoinAsync(Node.Join, cancellation), true);
        if (stored.Everyone.All(member => member.Node.Name != Node.Name))
        {
            say($"{Node.Name} was in cluster {stored.ClusterId:x16} and is not a member in epoch {stored.Epoch}. --join does not let it "
                + "join again with this directory. Stop the node, or start it with an empty directory (--data).");
        }

        return (stored, false);
    }

    /// <summary>
    /// Whether a node that restarts must request its join again. Its directory has the configuration that it received, in which its
    /// join or replacement is staged. If that change is gone and the node is not a member, the node has left, or an
    /// operator has removed its staged join.
    /// </summary>
    internal static bool IsWaitingToJoin(ClusterConfiguration stored, string node) =>
        stored.Everyone.All(member => member.Node.Name != node)
        && stored.Staged.Any(change => change.Member?.Node.Name == node);

    private async Task RequireSameClusterAsync(ClusterConfiguration stored, CancellationToken cancellation)
    {
        string own = stored.ClusterId.ToString("x16");
        foreach (Uri node in Node.Join)
        {
            string? other = await cluster.ClusterIdOfAsync(node, cancellation);
            if (string.IsNullOrEmpty(other))
                continue;
            if (other == own || stored.ClusterId == 0)
                return;
            throw new NodeRefusedException(
                NodeRefusal.Cluster,
                $"{store.Identity.Directory} must be empty or belong to the cluster of {node} ({other}); it has data of "
                    + $"cluster {own}. Choose another directory with --data, or correct --join.");
        }
    }

    private async Task<ClusterConfiguration> JoinAsync(IReadOnlyList<Uri> nodes, CancellationToken cancellation)
    {
        ClusterFacts facts = SettingsPlan.FactsOf(options);
        ClusterMember member = MemberOf(options.Self!);
        long? saidAt = null;
        string said = "";
        while (true)
        {
            var tried = new List<string>();
            foreach (Uri node in nodes)
            {
                JoinAnswer answer = await cluster.AskAsync(node, facts, member, cancellation);
                if (answer.Configuration is { } configuration)
                {
                    say($"Received the configuration of cluster {configuration.ClusterId:x16} from {node}, epoch {configuration.Epoch}: "
                        + $"{answer.Detail}");
                    waits("");
                    return configuration;
                }

                tried.Add($"{node} {answer.Detail}");
            }

            string waiting = $"The node waits to join cluster '{options.Cluster.Name}'. It has tried {string.Join("; ", tried)}";
            waits(waiting);
            if (waiting != said || saidAt is not { } moment || clock.GetElapsedTime(moment) >= SayPause)
            {
                say(waiting);
                (said, saidAt) = (waiting, clock.GetTimestamp());
            }

            await Task.Delay(AskPause, clock, cancellation);
        }
    }

    private ClusterMember MemberOf(ClusterMember self) =>
        self with { Zone = self.Zone is "" ? Node.Zone : self.Zone, StoreId = store.Identity.VoterId.ToString("x16") };

    // Logged once, with names and addresses: an outdated list does no harm, but the operator should know that it is not used.
    private void SayWhatDiffers(ClusterConfiguration stored)
    {
        var listed = options.Cluster.Members
            .Select(member => $"{member.Name} at {member.Endpoint}")
            .Order(StringComparer.Ordinal)
            .ToArray();
        var known = stored.Everyone.Select(member => $"{member.Node} at {member.Endpoint}").Order(StringComparer.Ordinal).ToArray();
        if (!listed.SequenceEqual(known))
            say($"The node uses the configuration in its data directory, epoch {stored.Epoch}: {string.Join(", ", known)}. The "
                + $"settings list {string.Join(", ", listed)}.");
    }
}
