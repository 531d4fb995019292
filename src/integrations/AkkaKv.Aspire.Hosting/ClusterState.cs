using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Aspire.Hosting;

/// <summary>Derives the state of a cluster from the states and the health of its nodes.</summary>
internal static class ClusterState
{
    public static async Task FollowNodesAsync(AkkaKvResource cluster, InitializeResourceEvent app, CancellationToken stop)
    {
        var nodes = new Dictionary<IResource, CustomResourceSnapshot>();
        string shown = KnownResourceStates.Starting;
        bool hasRun = false;
        await foreach (ResourceEvent change in app.Notifications.WatchAsync(stop).ConfigureAwait(false))
        {
            if (!cluster.Nodes.Contains(change.Resource))
                continue;
            nodes[change.Resource] = change.Snapshot;
            string state = StateOf(cluster.Nodes.Count, nodes.Values, hasRun);
            if (state == shown)
                continue;
            if (state == KnownResourceStates.Running && !hasRun)
            {
                hasRun = true;
                await app.Eventing.PublishAsync(new ConnectionStringAvailableEvent(cluster, app.Services), stop).ConfigureAwait(false);
            }

            shown = state;
            await app.Notifications.PublishUpdateAsync(cluster, snapshot => snapshot with { State = state }).ConfigureAwait(false);
        }
    }

    // The first start needs all nodes, because a member list founds a cluster only then. Afterwards a majority serves.
    private static string StateOf(int count, IReadOnlyCollection<CustomResourceSnapshot> nodes, bool hasRun)
    {
        int needed = hasRun ? (count / 2) + 1 : count;
        if (nodes.Count(node => node.HealthStatus == HealthStatus.Healthy) >= needed)
            return KnownResourceStates.Running;
        if (count - nodes.Count(node => KnownResourceStates.TerminalStates.Contains(node.State?.Text)) >= needed)
            return KnownResourceStates.Starting;
        return hasRun ? KnownResourceStates.Exited : KnownResourceStates.FailedToStart;
    }
}
