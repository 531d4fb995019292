using System.Collections.Immutable;
using Akka.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Newtonsoft.Json;
using static Akka.Management.Cluster.Bootstrap.ContactPoint.HttpBootstrapJsonProtocol;

namespace AkkaKv.Management;

/// <summary>The contact point of cluster bootstrap, and the program's health checks.</summary>
internal sealed class ManagementRoutes(Cluster cluster, HealthCheckService checks, ManagementTls? tls)
{
    public const string Liveness = "liveness";
    public const string Readiness = "ready";
    public const string SeedsPath = "/bootstrap/seed-nodes";

    // tests/Permissions/akka.md shows which clients can call these.
    private static readonly OrderedDictionary<string, Func<ManagementRoutes, HttpContext, Task>> Routes = new(StringComparer.Ordinal)
    {
        ["GET /alive"] = static (self, context) => self.CheckAsync(context, Liveness),
        ["GET /ready"] = static (self, context) => self.CheckAsync(context, Readiness),
        [$"GET {SeedsPath}"] = static (self, context) => self.ListSeedsAsync(context),
    };

    public Task AnswerAsync(HttpContext context) =>
        Routes.TryGetValue($"{context.Request.Method} {context.Request.Path.Value}{context.Request.QueryString}", out var answer)
            ? answer(this, context)
            : WriteAsync(context, StatusCodes.Status404NotFound, $"This port serves {string.Join(", ", Routes.Keys)}.\n");

    // The port has no logins, so it shows no descriptions.
    private async Task CheckAsync(HttpContext context, string tag)
    {
        HealthReport report = await checks.CheckHealthAsync(check => check.Tags.Contains(tag), context.RequestAborted);
        await WriteAsync(
            context,
            report.Status == HealthStatus.Unhealthy ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK,
            string.Concat(report.Entries.Select(check => $"{check.Key}: {check.Value.Status}\n")));
    }

    private Task ListSeedsAsync(HttpContext context) => tls?.RefusalOf(context) is null
        ? WriteAsync(context, StatusCodes.Status200OK, Seeds(), "application/json")
        : WriteAsync(context, StatusCodes.Status403Forbidden, "This route needs a valid node certificate. The node logs the reason.\n");

    private string Seeds()
    {
        ClusterEvent.CurrentClusterState state = cluster.State;
        ImmutableList<ClusterMember> seeds =
        [
            .. from member in state.Members.Except(state.Unreachable)
               where Stays(cluster.SelfMember) && Stays(member)
               select new ClusterMember(member.Address, member.UniqueAddress.Uid, member.Status, member.Roles),
        ];
        return JsonConvert.SerializeObject(new SeedNodes(cluster.SelfAddress, seeds));
    }

    private static bool Stays(Member member) => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    private static Task WriteAsync(HttpContext context, int status, string text, string contentType = "text/plain")
    {
        (context.Response.StatusCode, context.Response.ContentType) = (status, contentType);
        return context.Response.WriteAsync(text, context.RequestAborted);
    }
}
