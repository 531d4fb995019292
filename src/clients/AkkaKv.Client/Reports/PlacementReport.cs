using AkkaKv.Api;
using AkkaKv.Api.Reports;

namespace AkkaKv.Client.Reports;

/// <summary>The owners of a key, and the nodes that stand in for owners that are down.</summary>
internal static class PlacementReport
{
    public static TextReport Of(PlacementInfo placement) => new(
        [$"{placement.Key}: hash 0x{placement.Hash:x16}, partition {placement.Partition}"],
        new TextTable(
            ["ROLE", "NODE", Shown.PlaceHeading(placement.Owners.Select(static member => member.Datacenter)), "ENDPOINT", "REACHABLE"],
            [
                .. placement.Owners.Select((member, at) => Row("owner", at, member)),
                .. placement.Fallbacks.Select((member, at) => Row("fallback", at, member)),
            ]),
        []);

    private static IReadOnlyList<string> Row(string role, int at, MemberInfo member) =>
        [
            $"{role} {at + 1}", member.Name, Shown.Place(member.Datacenter, member.Zone), member.HttpEndpoint ?? member.Endpoint,
            member.Reachable ? "yes" : "no",
        ];
}
