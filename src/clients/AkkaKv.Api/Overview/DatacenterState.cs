namespace AkkaKv.Api.Overview;

/// <summary>A datacenter as one node sees it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Members">The number of its members.</param>
/// <param name="Reachable">Those that the node reaches.</param>
/// <param name="RoundTrip">The median of the round trips to them; null when none is known.</param>
/// <param name="Hints">The writes that wait for its members.</param>
/// <param name="Behind">The age of the oldest of these.</param>
internal sealed record DatacenterState(string Name, int Members, int Reachable, TimeSpan? RoundTrip, long Hints, TimeSpan Behind)
{
    /// <summary>Ordered by name; empty for a cluster without datacenters.</summary>
    public static DatacenterState[] Of(IEnumerable<MemberInfo> members, IReadOnlyList<HintsInfo> hints) =>
    [
        .. members.Where(static one => one.Datacenter is not null).GroupBy(static one => one.Datacenter!, StringComparer.Ordinal)
            .Select(group => OfOne([.. group], hints)).OrderBy(static one => one.Name, StringComparer.Ordinal),
    ];

    private static DatacenterState OfOne(MemberInfo[] members, IReadOnlyList<HintsInfo> hints)
    {
        TimeSpan[] trips = [.. members.Select(static one => one.Health?.RoundTrip).OfType<TimeSpan>().Order()];
        HintsInfo[] waiting = [.. hints.Where(one => Array.Exists(members, member => member.Name == one.Target))];
        return new(
            members[0].Datacenter!,
            members.Length,
            members.Count(static one => one.Reachable),
            trips.Length > 0 ? trips[trips.Length / 2] : null,
            waiting.Sum(static one => one.Keys),
            waiting.Select(static one => one.OldestAge).DefaultIfEmpty().Max());
    }
}
