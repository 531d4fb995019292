using System.Reflection;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Welcome page, probes and the ring.</summary>
/// <param name="node">The node.</param>
/// <param name="guard">Decides whether a probe may see the details of the node.</param>
/// <param name="moreIdeas">Requests that the welcome page shows beside those of this project.</param>
internal sealed class ClusterRoutes(Lazy<IAkkaKvNode> node, Lazy<RequestGuard> guard, params IReadOnlyList<string> moreIdeas)
{
    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];
    private static readonly string[] Ideas =
    [
        "curl -i -X PUT --data 'hello' -H 'Content-Type: text/plain' {url}/kv/demo/greeting",
        "curl -i {url}/kv/demo/greeting",
        "curl {url}/kv/demo/greeting/placement",
        "curl {url}/cluster/members",
        "curl {url}/cluster/ring",
        "curl {url}/cluster/changes",
        "curl {url}/cluster/hints",
        "curl -X POST {url}/cluster/repair",
        "curl {url}/ids/snowflake?count=3",
        "curl {url}/ready",
        "open {url}/ui",
    ];

    public static string Version => typeof(ClusterRoutes).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    /// <summary>Adds the routes that must respond even under overload.</summary>
    public void MapProbes(IEndpointRouteBuilder routes)
    {
        // The program's own page at the same address takes precedence.
        routes.MapMethods("/", ReadMethods, WelcomeAsync).WithOrder(int.MaxValue - 1).WithMetadata(RoutePermissions.Public);
        routes.MapMethods("/alive", ReadMethods, AliveAsync).WithMetadata(RoutePermissions.Public);
        routes.MapMethods("/ready", ReadMethods, ReadyAsync).WithMetadata(RoutePermissions.Public);
    }

    /// <summary>Adds the other routes.</summary>
    public void Map(IEndpointRouteBuilder routes) => routes.MapPlain("/cluster/ring", ReadMethods, RoutePermissions.Operator, RingAsync);

    private static Task AliveAsync(HttpContext context) =>
        JsonReply.WriteAsync(context, 200, new AliveBody(Alive: true), PlainJson.Bodies.AliveBody);

    private async Task ReadyAsync(HttpContext context)
    {
        if (!(await node.Value.HealthAsync(context.RequestAborted)).TryGetValue(out NodeHealth? health, out KvError? error))
        {
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
            return;
        }

        if (!await guard.Value.IsOperatorAsync(context))
        {
            string[] reasons = health.Ready ? [] : ["The node is not ready. See its log, or ask with the permission operator."];
            health = new NodeHealth(health.Node, health.Ready, reasons, new Dictionary<string, string>(StringComparer.Ordinal));
        }

        await JsonReply.WriteAsync(context, health.Ready ? 200 : 503, health, PlainJson.Bodies.NodeHealth);
    }

    private async Task RingAsync(HttpContext context) =>
        await JsonReply.WriteAsync(context, await node.Value.RingAsync(context.RequestAborted), PlainJson.Bodies.RingInfo);

    private Task WelcomeAsync(HttpContext context)
    {
        var request = context.Request;
        var url = $"{request.Scheme}://{request.Host}{request.PathBase}{request.Path}".TrimEnd('/');
        string[] ideas = [.. Ideas.Concat(moreIdeas).Select(idea => idea.Replace("{url}", url, StringComparison.Ordinal))];
        if (SiblingsWriter.PrefersJson(request.Headers.Accept))
            return JsonReply.WriteAsync(context, 200, new WelcomeBody("AkkaKv", Version, ideas), PlainJson.Bodies.WelcomeBody);
        var text = $"AkkaKv {Version}: a replicated key-value store. Try:\n\n  {string.Join("\n  ", ideas)}\n";
        context.Response.ContentType = "text/plain; charset=utf-8";
        return HttpMethods.IsHead(request.Method) ? Task.CompletedTask : context.Response.WriteAsync(text, context.RequestAborted);
    }
}
