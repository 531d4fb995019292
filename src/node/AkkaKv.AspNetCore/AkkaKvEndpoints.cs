using System.Diagnostics.CodeAnalysis;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Adds the HTTP API of AkkaKv to a program's endpoints.</summary>
public static class AkkaKvEndpoints
{
    /// <summary>
    /// Maps the requests of docs/reference/http.md: keys below <c>/kv/</c>, unique ids, the ring, reports, probes, and changes of the
    /// cluster's members, and the dashboard at <c>/ui</c>. They run behind the program's middleware.
    /// Without logins, an authorization policy or <c>AllowAnonymous()</c>, they serve only clients on loopback.
    /// </summary>
    /// <param name="endpoints">The program's endpoints, or a group of them.</param>
    /// <param name="prefix">The path before all of them, such as <c>/akkakv</c>; empty for none.</param>
    /// <returns>A builder that adds conventions to all of them, such as <c>RequireAuthorization()</c>.</returns>
    /// <exception cref="InvalidOperationException">The program has registered no <see cref="IAkkaKvNode"/>.</exception>
    /// <remarks>
    /// A key may be in the path, the query or the body, so restrict single keys with the grants of AkkaKv's users. A request whose path
    /// the web server has normalized, or middleware has rewritten, gets 404.
    /// <para>
    /// When the program stops, its shutdown waits up to 3 s until the clients of these endpoints have moved to other nodes.
    /// </para>
    /// </remarks>
    public static IEndpointConventionBuilder MapAkkaKv(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        RouteServices shared = RouteServices.Of(endpoints.ServiceProvider);
        RouteGroupBuilder group = endpoints.MapGroup(prefix);
        AkkaKvRoutes.Map(group, shared.Node, shared.Guard, static _ => { });
        AkkaKvRoutes.MapManyKeys(group, shared);
        new OverviewRoutes(shared).Map(group);
        group.Map("/kv/{**entry}", context => shared.Entries.Value.AnswerAsync(context))
            .WithDisplayName("AkkaKv keys").WithMetadata(RoutePermissions.ByHandler);
        ProgramSpans.Hide(endpoints.ServiceProvider, group);
        DrainAtStop(group, shared);
        return group;
    }

    /// <summary>
    /// Closes each HTTP/1.1 connection after its response once the program begins to stop, also on the program's own routes. A load
    /// balancer that routes connections, such as a service of Kubernetes, then sends the next request to another program.
    /// </summary>
    public static IApplicationBuilder UseAkkaKvDrain(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        CancellationToken stopping = app.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        Func<object, Task> closeAtStop = state =>
        {
            if (stopping.IsCancellationRequested && state is HttpResponse { StatusCode: >= StatusCodes.Status200OK } response)
                response.Headers.Connection = "close";
            return Task.CompletedTask;
        };
        return app.Use(next => context =>
        {
            if (HttpProtocol.IsHttp11(context.Request.Protocol))
                context.Response.OnStarting(closeAtStop, context.Response);
            return next(context);
        });
    }

    // The program's web server stops after all callbacks of ApplicationStopping have returned, so this one blocks.
    private static void DrainAtStop(IEndpointConventionBuilder endpoints, RouteServices shared)
    {
        var drain = new ConnectionDrain(shared.Clock);
        endpoints.Add(endpoint =>
        {
            if (endpoint.RequestDelegate is { } next)
                endpoint.RequestDelegate = drain.Track(next);
        });
        shared.Stopping.Register(() => drain.DrainAsync(CancellationToken.None).GetAwaiter().GetResult());
    }
}
