using AkkaKv.AspNetCore;
using Grpc.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Grpc;

/// <summary>Adds the gRPC API of AkkaKv to a program. See docs/grpc.md.</summary>
public static class AkkaKvGrpc
{
    // The requests of health checks and of reflection have only a name.
    private const int NameBytesMax = 4 << 10;

    /// <summary>Adds the services that <see cref="MapAkkaKvGrpc"/> needs. The program also needs a node.</summary>
    public static IServiceCollection AddAkkaKvGrpc(this IServiceCollection services)
    {
        services.AddGrpcReflection().AddSingleton<KeyValueService>().AddSingleton<HealthService>().AddGrpc()
            .AddServiceOptions<KeyValueService>(static options => options.MaxReceiveMessageSize = int.MaxValue) // CallGate bounds it.
            .AddServiceOptions<HealthService>(static options => options.MaxReceiveMessageSize = NameBytesMax)
            .AddServiceOptions<ReflectionServiceImpl>(static options => options.MaxReceiveMessageSize = NameBytesMax)
            .AddServiceOptions<ReflectionV1ServiceImpl>(static options => options.MaxReceiveMessageSize = NameBytesMax);
        return services;
    }

    /// <summary>Maps the service <c>akkakv.v1.KeyValue</c>. It shares its limits and permissions with the HTTP API.</summary>
    /// <param name="endpoints">The program's endpoints, on a port with HTTP/2.</param>
    /// <param name="withHealthAndReflection">False for a program that maps these two services itself.</param>
    /// <returns>A builder that adds conventions to all of them, such as <c>RequireAuthorization()</c>.</returns>
    /// <exception cref="InvalidOperationException">The program has no node, or has not called <see cref="AddAkkaKvGrpc"/>.</exception>
    public static IEndpointConventionBuilder MapAkkaKvGrpc(this IEndpointRouteBuilder endpoints, bool withHealthAndReflection = true)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        if (services.GetService<KeyValueService>() is null)
            throw new InvalidOperationException("MapAkkaKvGrpc lacks its services. Call services.AddAkkaKvGrpc() before the build.");
        RouteGroupBuilder group = endpoints.MapGroup("");
        group.MapGrpcService<KeyValueService>();
        if (withHealthAndReflection)
        {
            group.MapGrpcService<HealthService>();
            group.MapGrpcReflectionService();
        }

        new CallGate(RouteServices.Of(services), services.GetRequiredService<ILogger<CallGate>>()).Guard(group);
        return group;
    }
}
