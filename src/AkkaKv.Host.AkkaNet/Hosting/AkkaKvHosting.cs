using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Host.AkkaNet.Gateway;
using Microsoft.Extensions.DependencyInjection;
using Current = AkkaKv.Node.Hosting;

namespace AkkaKv.Host.AkkaNet.Hosting;

[Obsolete("Use AkkaKv.Node.Hosting.AkkaKvHosting.")]
public static class AkkaKvHosting
{
    public const string HealthCheckName = Current.AkkaKvHosting.HealthCheckName;

    public static IServiceCollection AddAkkaKv(this IServiceCollection services) => Current.AkkaKvHosting.AddAkkaKv(services)
        .AddSingleton(static provider => AkkaKvExtension.Adapt(provider.GetRequiredService<IAkkaKvNode>()));

    /// <summary>Unlike its replacement, this makes the start of the program wait for the node.</summary>
    public static AkkaConfigurationBuilder WithAkkaKv(this AkkaConfigurationBuilder builder, AkkaKvOptions options) =>
        Current.AkkaKvHosting.WithAkkaKv(builder.AddHocon(AkkaKvConfig.Base, HoconAddMode.Append), options.ToCurrent())
            .WithActors((system, registry) =>
            {
                registry.Register<AkkaKvGateway>(AkkaKvExtension.Of(system).Gateway);
                return Current.AkkaKvExtension.Of(system).Started;
            });
}
