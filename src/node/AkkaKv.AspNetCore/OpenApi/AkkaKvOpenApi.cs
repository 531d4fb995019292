using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Adds the OpenAPI document of the HTTP API to a program's endpoints.</summary>
public static class AkkaKvOpenApi
{
    /// <summary>Maps <c>GET /openapi.json</c>. It needs no credentials, and is made at the first request.</summary>
    /// <param name="endpoints">The program's endpoints.</param>
    /// <param name="prefix">The prefix of <see cref="AkkaKvEndpoints.MapAkkaKv"/>.</param>
    /// <returns>A builder that adds conventions, such as <c>RequireAuthorization()</c>.</returns>
    public static IEndpointConventionBuilder MapAkkaKvOpenApi(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        var document = new Lazy<byte[]>(() => Encoding.UTF8.GetBytes(ApiDocument.TextOf(prefix)));
        RouteGroupBuilder group = endpoints.MapGroup(prefix);
        RequestBodies.RefuseInReads(group);
        return group.MapGet("/openapi.json", async context =>
        {
            (context.Response.ContentType, context.Response.ContentLength) = (Operation.Json, document.Value.Length);
            await ResponseBytes.WriteAsync(context.Response.BodyWriter, document.Value, context.RequestAborted);
        }).WithMetadata(RoutePermissions.Public);
    }
}
