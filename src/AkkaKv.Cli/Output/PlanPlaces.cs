using AkkaKv.Api;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Output;

/// <summary>The loads of a plan, with each member's datacenter in front of its zone.</summary>
/// <remarks>A node's plan has only zones, so this applies the staged changes to the present members, as the commit will.</remarks>
internal sealed record PlanPlaces(string Heading, IReadOnlyList<LoadInfo> Before, IReadOnlyList<LoadInfo> After)
{
    public static PlanPlaces Of(ChangePlanInfo plan, IEnumerable<MemberInfo> members)
    {
        var before = members.ToDictionary(member => member.Name, member => member.Datacenter, StringComparer.Ordinal);
        var named = new Dictionary<string, string?>(before, StringComparer.Ordinal);
        foreach (ClusterChange change in plan.Staged)
        {
            if (change is { Kind: ChangeKind.Join or ChangeKind.Replace or ChangeKind.Zone, Member: { Datacenter: { } name } member })
                named[change.Kind == ChangeKind.Replace ? member.Name : change.Node] = name;
        }

        // Members that name no datacenter get the first one of the cluster's first layout.
        string? layout = plan.Staged.FirstOrDefault(static change => change.Kind == ChangeKind.Replicas)?.Datacenters;
        string? first = DatacenterLayout.Of(layout)?.Entries[0].Name;
        return new PlanPlaces(
            Shown.PlaceHeading(named.Values.Append(first)),
            [.. plan.Before.Select(load => Placed(load, before.GetValueOrDefault(load.Node)))],
            [.. plan.After.Select(load => Placed(load, named.GetValueOrDefault(load.Node) ?? first))]);
    }

    private static LoadInfo Placed(LoadInfo load, string? datacenter) => load with { Zone = Shown.Place(datacenter, load.Zone) };
}
