using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client;

namespace AkkaKv.Cli.Commands;

/// <summary>Requests each member's own report over HTTP.</summary>
internal static class MemberInquiry
{
    /// <summary>The time for a member that the cluster suspects, so that the other reports do not wait long for it.</summary>
    private static readonly TimeSpan SuspectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Requests the reports of all members at the same time.</summary>
    /// <remarks>The nodes of a program may have no URL. The overview of the answering node has their reports.</remarks>
    public static async Task<NodeAnswer[]> AllAsync(AkkaKvClient client, IReadOnlyList<MemberInfo> members, CancellationToken cancellation)
    {
        NodeAnswer[] answers = await Task.WhenAll(members.Select(member => AskAsync(client, member, cancellation)));
        if (members.All(static member => EndpointOf(member) is not null))
            return answers;
        IReadOnlyList<MemberOverview> relayed = (await client.OverviewAsync(cancellation)).ValueOrDefault?.Members ?? [];
        return Array.ConvertAll(answers, answer => EndpointOf(answer.Member) is null
            && relayed.FirstOrDefault(one => one.Details is not null && one.Member.Name == answer.Member.Name)?.Details is { } details
                ? answer with { Health = details.Health, Report = details.Report }
                : answer);
    }

    /// <summary>The member's URL; null when it is unknown.</summary>
    public static Uri? EndpointOf(MemberInfo member) =>
        Uri.TryCreate(member.HttpEndpoint, UriKind.Absolute, out var endpoint) ? endpoint : null;

    private static async Task<NodeAnswer> AskAsync(AkkaKvClient client, MemberInfo member, CancellationToken cancellation)
    {
        if (EndpointOf(member) is not { } endpoint)
            return new NodeAnswer(member, null, null, null);
        INodeDiagnostics node = member.Reachable ? client.DiagnosticsOf(endpoint) : client.DiagnosticsOf(endpoint, SuspectTimeout);
        if (!(await node.HealthAsync(cancellation)).TryGetValue(out NodeHealth? health, out KvError? error))
            return new NodeAnswer(member, null, null, error);
        KvResult<NodeReport> report = await node.ReportAsync(cancellation);
        return new NodeAnswer(member, health, report.ValueOrDefault, report.Error);
    }
}
