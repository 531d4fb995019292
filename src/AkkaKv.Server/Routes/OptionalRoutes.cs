using AkkaKv.AspNetCore;
using AkkaKv.AspNetCore.OpenApi;
using AkkaKv.Grpc;
using Scalar.AspNetCore;

namespace AkkaKv.Server.Routes;

/// <summary>The routes that many nodes never serve: gRPC, and the API reference with its document.</summary>
internal static class OptionalRoutes
{
    private const string Page = "/scalar";
    private const string Document = "/openapi.json";

    // The reference needs no login, and its script has some MiB.
    private const int ReferenceRequestsMax = 8;

    // People type credentials into the page, so the browser must not contact another host, whatever a release of the script tries.
    private const string OwnOriginOnly = "default-src 'self' 'unsafe-inline' data: blob:; form-action 'self'; frame-ancestors 'none'";

    public static void Use(IApplicationBuilder app)
    {
        IServiceProvider host = app.ApplicationServices;
        var grpc = new LazyRoutes(host, static services => services.AddAkkaKvGrpc(), static routes => routes.MapAkkaKvGrpc());
        var reference = new LazyRoutes(host, static _ => { }, MapReference);
        app.Use(next => context =>
        {
            HttpRequest request = context.Request;
            if (HttpProtocol.IsHttp2(request.Protocol) && request.ContentType is "application/grpc" or "application/grpc+proto")
                return grpc.AnswerAsync(context);
            bool isReference = request.Path.Value == Document || request.Path.StartsWithSegments(Page, StringComparison.Ordinal);
            return isReference ? ShowAsync(context, reference) : next(context);
        });
    }

    private static async Task ShowAsync(HttpContext context, LazyRoutes reference)
    {
        // This may be an event loop.
        await Task.Yield();
        context.Response.Headers.ContentSecurityPolicy = OwnOriginOnly;
        await reference.AnswerAsync(context);
    }

    /// <summary>These routes need no login.</summary>
    internal static void MapReference(IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder group = routes.MapGroup("").WithMetadata(RoutePermissions.Public);
        RequestBodies.RefuseInReads(group);
        group.MapAkkaKvOpenApi();
        group.MapScalarApiReference(Page, static page => page
            .WithTitle("AkkaKv").WithOpenApiRoutePattern(Document)
            .DisableDefaultFonts().DisableTelemetry().DisableAgent().DisableMcp().HideDeveloperTools().HideClientButton());
        Action count = RouteServices.Of(routes.ServiceProvider).CountShed;
        new RouteGate(static () => ReferenceRequestsMax, Limit, count, isForClients: true).Guard(group);

        static string Limit() => $"{ReferenceRequestsMax} requests for the API reference in flight";
    }
}
