using AkkaKv.Api;
using AkkaKv.Node.Hosting;
using AkkaKv.Testing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Replaces a program's client or node in its tests. Call these after the program's own registrations.</summary>
public static class TestStoreServices
{
    /// <summary>Registers a new <see cref="TestStore"/>, which ends with the program, and its client.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="options">Null for the defaults, with the program's <see cref="TimeProvider"/> if it has one.</param>
    /// <param name="serviceKey">The name of a keyed client; else null.</param>
    public static IServiceCollection AddAkkaKvTestStore(
        this IServiceCollection services, TestStoreOptions? options = null, string? serviceKey = null)
    {
        return Replace(services.AddKeyedSingleton(serviceKey, (provider, _) => Start(provider.GetService<TimeProvider>())), serviceKey);

        // A factory of a service cannot await. On the thread pool the start does not need the context that it blocks.
        TestStore Start(TimeProvider? clock) =>
            Task.Run(() => TestStore.StartAsync(options ?? new() { Clock = clock ?? TimeProvider.System })).GetAwaiter().GetResult();
    }

    /// <summary>Registers the client of a store that the test owns, and may share among programs.</summary>
    public static IServiceCollection AddAkkaKvTestStore(this IServiceCollection services, TestStore store, string? serviceKey = null) =>
        Replace(services.AddKeyedSingleton<TestStore>(serviceKey, store), serviceKey);

    private static IServiceCollection Replace(IServiceCollection services, string? key)
    {
        if (key is null)
        {
            if (services.FirstOrDefault(static one => one.ImplementationType == typeof(SingleNodeLifetime)) is { } single)
                services.Remove(single);
            services.AddSingleton(static provider => StandInOf(provider.GetRequiredService<TestStore>()));
            services.AddSingleton(static provider => provider.GetRequiredService<StandInNode>().Open(new()));
        }

        foreach (Type service in typeof(IAkkaKvClient).GetInterfaces().Append(typeof(IAkkaKvClient)))
            services.AddKeyedSingleton(service, key, (provider, _) => provider.GetRequiredKeyedService<TestStore>(key).Client);
        return services;

        static StandInNode StandInOf(TestStore store) => new(store.Nodes[0].Api, store.Settings);
    }
}
