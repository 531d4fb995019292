namespace AkkaKv.Core.Ring;

/// <summary>Places the partitions in each datacenter as if it were alone, so a change in one moves nothing in another.</summary>
/// <remarks>
/// Invariants: a partition has min(N, S) owners. Those of one datacenter have consecutive ranks, the same in all partitions.
/// Members are indexes into the list ordered by name. A ring without datacenters is one part. See ADR 111.
/// </remarks>
internal sealed class DatacenterPlacement
{
    private readonly List<Part> _parts = [];

    public DatacenterPlacement(RingMember[] members, RingTopology topology)
    {
        int first = 0;
        foreach ((string? name, int owners) in OwnerCounts(topology))
        {
            int[] indexes = [.. Enumerable.Range(0, members.Length).Where(index => members[index].Datacenter == name)];
            var placement = new RingPlacement(Array.ConvertAll(indexes, index => members[index]), topology.Partitions, owners);
            _parts.Add(new Part(indexes, placement, owners));
            Ranks.Add((name, first, owners));
            first += owners;
        }
    }

    public List<(string? Datacenter, int First, int Count)> Ranks { get; } = [];

    /// <summary>The owners of a partition in each datacenter with members. What a small one cannot hold goes to the earlier ones.</summary>
    public static IEnumerable<(string? Datacenter, int Owners)> OwnerCounts(RingTopology topology)
    {
        if (topology.Datacenters is not { } layout)
        {
            yield return (null, Math.Min(topology.ReplicaCount, topology.Members.Count));
            yield break;
        }

        int unplaced = layout.Entries.Sum(one => Math.Max(0, one.Replicas - SizeOf(one.Name)));
        foreach ((string name, int replicas) in layout.Entries.Where(one => SizeOf(one.Name) > 0))
        {
            int owners = Math.Min(SizeOf(name), replicas + unplaced);
            unplaced -= Math.Max(0, owners - replicas);
            yield return (name, owners);
        }

        int SizeOf(string name) => topology.Members.Count(member => member.Datacenter == name);
    }

    public int OwnerOf(int partition, int rank)
    {
        int at = 0;
        while (rank >= _parts[at].Owners)
            rank -= _parts[at++].Owners;
        return _parts[at].Members[_parts[at].Placement.Owners[(partition * _parts[at].Owners) + rank]];
    }

    /// <summary>The members that are no owners, datacenter by datacenter.</summary>
    public IEnumerable<int> FallbacksOf(int partition) =>
        _parts.SelectMany(part => part.Placement.WalkOf(partition).Skip(part.Owners).Select(member => part.Members[member]));

    private sealed record Part(int[] Members, RingPlacement Placement, int Owners);
}
