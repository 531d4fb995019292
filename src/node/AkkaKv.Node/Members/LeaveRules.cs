using AkkaKv.Api;

namespace AkkaKv.Node.Members;

/// <summary>Decides whether members may be declared dead without an operator. A change fetches nothing from a dead member.</summary>
internal static class LeaveRules
{
    public static bool IsUnreachable(RingInfo ring, string node) =>
        ring.Members.Any(member => member.Name == node && member is { Reachable: false, Self: false });

    /// <returns>Why the changes must wait; null when they lose no write that a majority has acknowledged.</returns>
    public static string? ObstacleOf(IReadOnlyList<ClusterChange> changes, ClusterStatus info, RingInfo ring)
    {
        string[] dead = [.. changes.Where(static change => change.Dead).Select(static change => change.Node)];
        if (dead.Length == 0)
            return null;
        HashSet<string> away = [.. dead, .. info.Gone, .. ring.Members.Select(one => one.Name).Where(name => IsUnreachable(ring, name))];
        int endangered = ring.Owners.Count(owners => owners.Any(dead.Contains) && 2 * owners.Count(away.Contains) > owners.Count);
        int remaining = info.Next?.Count
            ?? (info.Members.Count + changes.Sum(static one => one.Kind switch { ChangeKind.Join => 1, ChangeKind.Leave => -1, _ => 0 }));
        int replicas = info.NextN ?? changes.Max(static change => change.N) ?? info.N;
        string waits = $"The leave of {string.Join(", ", dead)} waits:";
        if (ring.Members.GroupBy(static one => one.Datacenter, static one => one.Name).FirstOrDefault(names => names.All(away.Contains))
            is { Key: { } datacenter })
            return $"{waits} the datacenter {datacenter} may only be cut off, and still take writes. See docs/operating/datacenters.md.";
        if (endangered > 0)
        {
            return $"{waits} a majority of the owners of {endangered} partitions is away, so acknowledged writes could be lost. Start "
                + "these nodes again, or accept the loss with 'akkakv cluster commit'.";
        }

        return remaining < replicas ? $"{waits} fewer than N = {replicas} members would remain. Start a node, or lower N." : null;
    }
}
