using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using Microsoft.Extensions.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the client and its buckets as singletons. See docs/using/client.md.</summary>
public static class AkkaKvClientServices
{
    /// <summary>Registers a client with the options of <see cref="AkkaKvClientOptions.From"/>.</summary>
    /// <remarks>The configuration is read when the client is first resolved, so that a test host can still change it.</remarks>
    public static IServiceCollection AddAkkaKvClient(
        this IServiceCollection services, IConfiguration configuration, string name = AkkaKvClientOptions.DefaultName)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return Add(services, key: null, () => AkkaKvClientOptions.From(configuration, name));
    }

    /// <summary>Registers <see cref="AkkaKvClient"/>, <see cref="IAkkaKvClient"/> and its base interfaces.</summary>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public static IServiceCollection AddAkkaKvClient(this IServiceCollection services, AkkaKvClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Check();
        return Add(services, key: null, () => options);
    }

    /// <summary>Registers the client of a further cluster, with the name of its connection string as the service key.</summary>
    public static IServiceCollection AddKeyedAkkaKvClient(this IServiceCollection services, IConfiguration configuration, string name)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Add(services, name, () => AkkaKvClientOptions.From(configuration, name));
    }

    /// <summary>Registers an <see cref="IBucket{T}"/> of the client or of the embedded node, also with its name as a service key.</summary>
    /// <remarks>Several buckets of one type can be resolved only by their keys.</remarks>
    public static IServiceCollection AddAkkaKvBucket<T>(this IServiceCollection services, string name, BucketOptions<T>? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        bool isAmbiguous = services.Any(service =>
            service.ServiceType == typeof(IBucket<T>) && service.ServiceKey is string other && other != name);
        return services
            .AddKeyedSingleton(name, (provider, _) => ClientOf(provider).Bucket(name, options))
            .AddSingleton(provider => isAmbiguous
                ? throw new InvalidOperationException(
                    $"Several buckets hold {typeof(T).Name}. Choose one by its name, such as [FromKeyedServices(\"{name}\")].")
                : provider.GetRequiredKeyedService<IBucket<T>>(name));
    }

    private static IAkkaKvClient ClientOf(IServiceProvider provider) => provider.GetService<IAkkaKvClient>()
        ?? throw new InvalidOperationException($"A bucket needs a client. Call {nameof(AddAkkaKvClient)}, or add an embedded node.");

    // The system's clock even if the program has another one: with a stopped clock, no call would reach its deadline.
    private static IServiceCollection Add(IServiceCollection services, string? key, Func<AkkaKvClientOptions> options)
    {
        services.AddKeyedSingleton(key, (_, _) => new AkkaKvClient(options(), TimeProvider.System, new Random()));
        services.AddKeyedSingleton<IAkkaKvClient>(key, (provider, _) => provider.GetRequiredKeyedService<AkkaKvClient>(key));
        foreach (Type service in typeof(IAkkaKvClient).GetInterfaces())
            services.AddKeyedSingleton(service, key, (provider, _) => provider.GetRequiredKeyedService<IAkkaKvClient>(key));
        return services;
    }
}
