using AkkaKv.Grpc;
using Grpc.Reflection;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the gRPC API of AkkaKv.</summary>
public static class AkkaKvGrpcServices
{
    // The requests of health checks and of reflection have only a name.
    private const int NameBytesMax = 4 << 10;

    /// <summary>Adds the services that <see cref="AkkaKvGrpc.MapAkkaKvGrpc"/> needs. The program also needs a node.</summary>
    public static IServiceCollection AddAkkaKvGrpc(this IServiceCollection services)
    {
        services.AddGrpcReflection().AddSingleton<KeyValueService>().AddSingleton<HealthService>().AddGrpc()
            .AddServiceOptions<KeyValueService>(static options => options.MaxReceiveMessageSize = int.MaxValue) // CallGate bounds it.
            .AddServiceOptions<HealthService>(static options => options.MaxReceiveMessageSize = NameBytesMax)
            .AddServiceOptions<ReflectionServiceImpl>(static options => options.MaxReceiveMessageSize = NameBytesMax)
            .AddServiceOptions<ReflectionV1ServiceImpl>(static options => options.MaxReceiveMessageSize = NameBytesMax);
        return services;
    }
}
