using AkkaKv.Api;
using AkkaKv.Extensions.Ids;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the generator of ids.</summary>
public static class AkkaKvIdRegistration
{
    /// <summary>Registers an <see cref="IIdGenerator"/>, which releases its worker number when the host stops.</summary>
    /// <remarks>Numbers come from a registered <see cref="IWorkerLeaseService"/>, or else from the <see cref="IAkkaKvClient"/>.</remarks>
    public static IServiceCollection AddAkkaKvIds(this IServiceCollection services, Action<AkkaKvIdOptions>? configure = null)
    {
        services.AddLogging().AddOptions<AkkaKvIdOptions>().Configure(options => configure?.Invoke(options));
        services.TryAddSingleton(Create);
        return services.AddHostedService(static provider => new ReleaseOnStop(provider.GetRequiredService<IIdGenerator>()));
    }

    private static IIdGenerator Create(IServiceProvider provider)
    {
        AkkaKvIdOptions options = provider.GetRequiredService<IOptions<AkkaKvIdOptions>>().Value;
        if (options.BlockScheme is { } scheme)
            return BlockIdGenerator.FromNodes(provider.GetRequiredService<IAkkaKvClient>().Ids, scheme, options.BlockSize);
        IWorkerLeaseService leases = provider.GetService<IWorkerLeaseService>() ?? provider.GetRequiredService<IAkkaKvClient>().Ids;
        return new LeasedIdGenerator(leases, TimeProvider.System, provider.GetRequiredService<ILogger<LeasedIdGenerator>>())
        {
            RetryTime = options.RetryTime,
        };
    }

    // Disposal would be too late for an embedded node or an actor system, which stop with the host.
    private sealed class ReleaseOnStop(IIdGenerator generator) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) =>
            generator is LeasedIdGenerator leased ? leased.ReleaseAsync(cancellationToken) : Task.CompletedTask;
    }
}
