using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Cli.Commands;
using AkkaKv.Client;

namespace AkkaKv.Cli.Doctor;

/// <summary>The health of a configured endpoint, which a node reports even while it starts.</summary>
internal sealed record EndpointDiagnosis(string Url, NodeHealth? Health, string? Error);

/// <summary>The responses of a cluster, without the names of keys. A missing part does not prevent the others.</summary>
internal sealed record ClusterDiagnosis(
    IReadOnlyList<EndpointDiagnosis> Endpoints,
    IReadOnlyList<NodeAnswer> Members,
    KvError? MembersError,
    ClusterOverview? Overview,
    KvError? OverviewError)
{
    public static async Task<ClusterDiagnosis> CollectAsync(AkkaKvClient client, IReadOnlyList<Uri> urls, CancellationToken cancellation)
    {
        EndpointDiagnosis[] endpoints = await Task.WhenAll(urls.Select(async url =>
        {
            KvResult<NodeHealth> health = await client.DiagnosticsOf(url).HealthAsync(cancellation);
            return new EndpointDiagnosis(url.GetLeftPart(UriPartial.Path), health.ValueOrDefault, health.Error?.Detail);
        }));
        if (!(await client.Diagnostics.MembersAsync(cancellation)).TryGetValue(out IReadOnlyList<MemberInfo>? members, out KvError? error))
            return new ClusterDiagnosis(endpoints, [], error, null, null);
        NodeAnswer[] answers = await MemberInquiry.AllAsync(client, members, cancellation);
        KvResult<ClusterOverview> overview = await client.OverviewAsync(cancellation);
        return new ClusterDiagnosis(endpoints, answers, null, WithoutKeys(overview.ValueOrDefault), overview.Error);
    }

    /// <summary>The cluster's own problems, and those that only this machine sees.</summary>
    public IEnumerable<ClusterProblem> Problems()
    {
        foreach (ClusterProblem problem in Overview?.Problems ?? [])
            yield return problem;
        foreach (string error in Endpoints.Select(each => each.Error).Concat(Members.Select(each => each.Error?.Detail))
            .OfType<string>().Distinct(StringComparer.Ordinal))
        {
            yield return new(ProblemSeverity.Error, null, error, "");
        }

        foreach (NodeHealth health in Endpoints.Select(each => each.Health).OfType<NodeHealth>().Where(each => !each.Ready))
        {
            if (Overview is null)
                yield return new(ProblemSeverity.Error, health.Node, string.Join(' ', health.Reasons), "");
        }

        if (OverviewError is { } missing)
            yield return new(ProblemSeverity.Warning, null, $"The overview is missing: {missing.Detail}", "See 'akkakv status'.");
    }

    private static ClusterOverview? WithoutKeys(ClusterOverview? overview) => overview is null ? null : overview with
    {
        HotKeys = [],
        LargeKeys = [],
        Events = [.. overview.Events.Select(static logged => logged.NamesKey ? logged with { Text = "" } : logged)],
    };
}
