using AkkaKv.Api;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Services;

/// <summary>A cluster that was founded without TLS has stored its members with http. With TLS, a node reports them with https.</summary>
internal static class MemberUrls
{
    private const string Plaintext = "http://";

    public static IReadOnlyList<MemberInfo> Reported(this NodePlan plan, IReadOnlyList<MemberInfo> members) =>
        [.. members.Select(member => member.HttpEndpoint is { } url ? member with { HttpEndpoint = plan.Reported(url) } : member)];

    public static NodeReport Reported(this NodePlan plan, NodeReport report) => report with { Members = plan.Reported(report.Members) };

    public static KvResult<PlacementInfo> Reported(this NodePlan plan, KvResult<PlacementInfo> result) => result.ValueOrDefault is { } place
        ? place with { Owners = plan.Reported(place.Owners), Fallbacks = plan.Reported(place.Fallbacks) }
        : result;

    public static KvResult<ClusterStatus> Reported(this NodePlan plan, KvResult<ClusterStatus> result) =>
        result.ValueOrDefault is { } status
            ? status with { Members = plan.Reported(status.Members), Next = status.Next is { } next ? plan.Reported(next) : null }
            : result;

    private static ClusterMember[] Reported(this NodePlan plan, IReadOnlyList<ClusterMember> members) =>
        [.. members.Select(member => member with { Http = plan.Reported(member.Http) })];

    private static string Reported(this NodePlan plan, string url) =>
        plan.ServesHttps && url.StartsWith(Plaintext, StringComparison.OrdinalIgnoreCase) ? $"https://{url[Plaintext.Length..]}" : url;
}
