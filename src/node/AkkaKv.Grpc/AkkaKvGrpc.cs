using AkkaKv.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Grpc;

/// <summary>Adds the gRPC API of AkkaKv to a program. See docs/reference/http.md.</summary>
public static class AkkaKvGrpc
{
    /// <summary>Maps the services of <c>akkakv.v1</c>. They share their limits and permissions with the HTTP API.</summary>
    /// <remarks>Without logins, an authorization policy or <c>AllowAnonymous()</c>, they serve only clients on loopback.</remarks>
    /// <param name="endpoints">The program's endpoints, on a port with HTTP/2.</param>
    /// <param name="withHealthAndReflection">False for a program that maps these two services itself.</param>
    /// <returns>A builder that adds conventions to all of them, such as <c>RequireAuthorization()</c>.</returns>
    /// <exception cref="InvalidOperationException">The program has no node, or has not called <c>AddAkkaKvGrpc</c>.</exception>
    public static IEndpointConventionBuilder MapAkkaKvGrpc(this IEndpointRouteBuilder endpoints, bool withHealthAndReflection = true)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        if (services.GetService<KeyValueService>() is null)
            throw new InvalidOperationException("MapAkkaKvGrpc lacks its services. Call services.AddAkkaKvGrpc() before the build.");
        RouteGroupBuilder group = endpoints.MapGroup("");
        group.MapGrpcService<KeyValueService>();
        group.MapGrpcService<BucketsService>();
        if (withHealthAndReflection)
        {
            group.MapGrpcService<HealthService>();
            group.MapGrpcReflectionService();
        }

        new CallGate(RouteServices.Of(services), services.GetRequiredService<ILogger<CallGate>>()).Guard(group);
        return group;
    }
}
