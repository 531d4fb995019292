using AkkaKv.Api;

namespace AkkaKv.Server.Launch;

/// <summary>Stages Node:Zone for a member without a zone. Founders must agree on their first ring, so they begin without one.</summary>
/// <remarks>
/// Zones count only with more than N members, and a staged change blocks restores and the rise of the format level. So the node waits for
/// the join that needs its zone, and one commit covers both. It stages the zone once, so that an operator can remove that.
/// </remarks>
internal static class OwnZone
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Ends when the member has a zone, or this one is staged, or the node stops.</summary>
    public static async Task StageAsync(IClusterAdmin admin, ClusterMember self, TimeProvider clock, CancellationToken stopping)
    {
        while (self.Zone.Length > 0 && !stopping.IsCancellationRequested)
        {
            if ((await admin.StatusAsync(CancellationToken.None)).ValueOrDefault is { Phase: TopologyPhase.Settled } status)
            {
                if (status.Members.Any(member => member.Name == self.Name && member.Zone.Length > 0))
                    return;
                var change = new ClusterChange(ChangeKind.Zone, self.Name, self);
                if (IsDue(status, self.Name) && (await admin.StageAsync(change, CancellationToken.None)).IsSuccess)
                    return;
            }

            await Task.Delay(Interval, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsDue(ClusterStatus status, string name)
    {
        int joins = status.Staged.Count(static change => change.Kind == ChangeKind.Join);
        return status.Members.Count + joins > status.N && status.Members.Any(member => member.Name == name)
            && status.Staged.All(change => change.Node != name)
            && (joins > 0 || status.Formats?.Level == status.Formats?.Newest);
    }
}
