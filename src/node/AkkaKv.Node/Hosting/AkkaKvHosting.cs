using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Members;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Services;
using AkkaKv.Node.Sharding;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Node.Hosting;

/// <summary>AkkaKv for programs on Akka.Hosting.</summary>
public static class AkkaKvHosting
{
    /// <summary>The name of the health check, tagged <c>ready</c>.</summary>
    public const string HealthCheckName = "akkakv";

    // The program's host ends the actor system after its web server has stopped. Akka.NET's own hook would end it at SIGTERM, during
    // pending requests.
    internal const string ShutdownHocon = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";

    /// <summary>
    /// Registers the node in the program's actor system as <see cref="IAkkaKvNode"/> and as its narrow interfaces, such as
    /// <see cref="IKeyValueStore"/>, <see cref="IClusterAdmin"/> and <see cref="INodeDiagnostics"/>.
    /// </summary>
    public static IServiceCollection AddAkkaKv(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        return services
            .AddSingleton(static provider =>
                (provider.GetService<SingleNode>()?.Extension ?? AkkaKvExtension.Of(provider.GetRequiredService<ActorSystem>())).Api)
            .AddSingleton<IAkkaKvClient>(static provider => InProcessNode.ClientOf(provider.GetRequiredService<IAkkaKvNode>()))
            .AddSingleton<IKeyValueStore>(static provider => provider.GetRequiredService<IAkkaKvClient>())
            .AddSingleton<IStrongStore>(static provider => provider.GetRequiredService<IAkkaKvClient>())
            .AddSingleton<IKeyLister>(static provider => provider.GetRequiredService<IAkkaKvClient>())
            .AddSingleton<IKeyWatcher>(static provider => provider.GetRequiredService<IAkkaKvClient>())
            .AddSingleton<IClusterAdmin>(static provider => provider.GetRequiredService<IAkkaKvNode>())
            .AddSingleton<INodeDiagnostics>(static provider => provider.GetRequiredService<IAkkaKvNode>());
    }

    /// <summary>
    /// Adds a durable store of one node, which opens no port, and the services of <see cref="AddAkkaKv"/>. It starts before the hosted
    /// services and stops after them. The program needs no actor system.
    /// </summary>
    /// <param name="settings">Further settings by their names, such as <c>Limits:ValueBytesMax</c>.</param>
    /// <exception cref="AkkaKvConfigurationException">The settings cannot work; names every reason.</exception>
    public static IServiceCollection AddAkkaKvSingleNode(
        this IServiceCollection services, string dataDirectory, IReadOnlyDictionary<string, string>? settings = null)
    {
        AkkaKvOptions options = AkkaKvOptions.OfSingleNode(dataDirectory, settings);
        return services.AddAkkaKv().AddLogging()
            .AddSingleton(provider => new SingleNode(options, provider.GetRequiredService<ILoggerFactory>().CreateLogger("AkkaKv")))
            .AddHostedService<SingleNodeLifetime>();
    }

    /// <summary>Hosts the node of <see cref="AddAkkaKvSingleNode"/> in the program's actor system, with a gateway and no region.</summary>
    public static AkkaConfigurationBuilder WithAkkaKvSingleNode(
        this AkkaConfigurationBuilder builder, string dataDirectory, IReadOnlyDictionary<string, string>? settings = null) =>
        builder.WithNode(name: null, datacenter: null, _ => AkkaKvOptions.OfSingleNode(dataDirectory, settings));

    /// <summary>
    /// Hosts a node in the actor system: adds its HOCON behind the program's own, starts it in the background when the system starts,
    /// and registers the gateway for <c>IRequiredActor&lt;AkkaKvGateway&gt;</c>, the shard region for
    /// <c>IRequiredActor&lt;AkkaKvRegion&gt;</c>, and a health check.
    /// </summary>
    /// <remarks>
    /// Call it before or after <c>WithClustering</c> and the program's own shard regions: it changes neither. Only a node with a datacenter
    /// must come after <c>WithClustering</c>, because it includes <see cref="WithAkkaKvDowning"/>.
    /// </remarks>
    /// <exception cref="AkkaKvConfigurationException">When the system starts: the settings cannot work; names every reason.</exception>
    public static AkkaConfigurationBuilder WithAkkaKv(this AkkaConfigurationBuilder builder, Action<AkkaKvNodeOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new AkkaKvNodeOptions();
        configure(options);
        return builder.WithNode(options.NodeName, options.OwnDatacenter(), options.Build);
    }

    /// <summary>
    /// As above, from a section whose keys are the settings of docs/reference/configuration.md: <c>Node:Name</c>,
    /// <c>Cluster:Members:0:Name</c> …
    /// </summary>
    public static AkkaConfigurationBuilder WithAkkaKv(this AkkaConfigurationBuilder builder, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return builder.WithAkkaKv(options =>
        {
            foreach ((string name, string? value) in section.AsEnumerable(makePathsRelative: true))
            {
                if (value is not null)
                    options.Settings[name] = value;
            }

            options.NodeName = section["Node:Name"];
        });
    }

    /// <summary>The same as above, with settings that were read already.</summary>
    public static AkkaConfigurationBuilder WithAkkaKv(this AkkaConfigurationBuilder builder, AkkaKvOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return builder.WithNode(options.Settings.Node.Name, options.Settings.Self?.Datacenter, _ => options);
    }

    /// <summary>
    /// Secures the program's Akka.Remote with mutual TLS, with or without a node. Addresses then begin with <c>akka.ssl.tcp://</c>.
    /// </summary>
    /// <inheritdoc cref="AkkaKvTlsSetup(string, string)"/>
    public static AkkaConfigurationBuilder WithAkkaKvTls(this AkkaConfigurationBuilder builder, string directory, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddSetup(new AkkaKvTlsSetup(directory, name)).AddHocon(AkkaKvTlsSetup.Config, HoconAddMode.Prepend);
    }

    /// <summary>
    /// Stops the program without a lost request. It reports "not ready" and serves for <paramref name="delay"/>. Then it hands its shards
    /// over, and closes the store after it has left the Akka cluster, so its entities and singletons can use the store until they end.
    /// </summary>
    /// <param name="delay">The time that the load balancer needs to notice.</param>
    public static AkkaConfigurationBuilder WithAkkaKvDrain(this AkkaConfigurationBuilder builder, TimeSpan delay)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return builder.AddSetup(new DrainSetup()).WithActors((system, _, services) =>
        {
            AkkaKvExtension extension = AkkaKvExtension.Of(system);

            // The program's web server stops after all callbacks have returned, so this one blocks. A downed member does not wait.
            services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() =>
            {
                extension.AnnounceStop();
                system.WhenTerminated.Wait(delay, CancellationToken.None);
            });
        });
    }

    /// <summary>
    /// Pauses Akka's split brain resolver while datacenters are cut off from each other, so that the nodes of both sides keep running.
    /// Every member of the Akka cluster needs it. Call it after <c>WithClustering</c>; another downing provider is left in place.
    /// </summary>
    public static AkkaConfigurationBuilder WithAkkaKvDowning(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Config hocon = DatacenterDowning.Hocon(builder.Configuration.GetOrElse(Config.Empty));
        return hocon.IsEmpty ? builder : builder.AddHocon(hocon, HoconAddMode.Prepend);
    }

    /// <summary>
    /// Starts a proxy to the shard region on a member without a node, for <c>IRequiredActor&lt;AkkaKvRegion&gt;</c>.
    /// </summary>
    /// <param name="partitions">Q of the cluster's ring.</param>
    /// <param name="role">The role of the members with nodes; null where the program replaces AkkaKv's role <c>akkakv</c>.</param>
    public static AkkaConfigurationBuilder WithAkkaKvProxy(
        this AkkaConfigurationBuilder builder, int partitions = 256, string? role = NodeRoles.Any)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .AddHocon(AkkaKvConfig.Base, HoconAddMode.Append)
            .WithActors(
                async (system, registry) =>
                    registry.Register<AkkaKvRegion>(await ReplicaSharding.StartProxyAsync(system, partitions, role)));
    }

    private static AkkaConfigurationBuilder WithNode(
        this AkkaConfigurationBuilder builder, string? name, string? datacenter, Func<ActorSystem, AkkaKvOptions> options)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Config program = builder.Configuration.HasValue ? builder.Configuration.Value : Config.Empty;
        if (name is not null)
            builder.AddHocon(NodeRoles.Hocon(new NodeId(name), program, datacenter), HoconAddMode.Prepend);
        if (datacenter is not null)
            builder.WithAkkaKvDowning();
        return builder
            .AddHocon(AkkaKvConfig.Base, HoconAddMode.Append)
            .AddHocon(ShutdownHocon, HoconAddMode.Append)
            .WithActors((system, registry, services) => services.GetService<StandInNode>() is { } standIn
                ? UseAsync(system, registry, standIn)
                : StartAsync(system, registry, services, options(system)))
            .WithHealthCheck(
                HealthCheckName, (system, _, cancellation) => CheckAsync(system, cancellation), tags: ["akka", "ready", HealthCheckName]);
    }

    // The gateway takes all requests that a region does.
    private static Task UseAsync(ActorSystem system, IActorRegistry registry, StandInNode node)
    {
        AkkaKvExtension extension = AkkaKvExtension.Of(system);
        extension.Use(node);
        registry.Register<AkkaKvGateway>(extension.Gateway);
        registry.Register<AkkaKvRegion>(extension.Region);
        return Task.CompletedTask;
    }

    private static Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver services, AkkaKvOptions options)
    {
        AkkaKvExtension extension = AkkaKvExtension.Of(system);
        extension.Begin(options);

        // The actor system stops after the program's web server: clients must know before both.
        if (services.GetService<IHostApplicationLifetime>() is IHostApplicationLifetime program)
            program.ApplicationStopping.Register(extension.AnnounceStop);
        registry.Register<AkkaKvGateway>(extension.Gateway);
        _ = extension.Started.ContinueWith(
            started =>
            {
                if (started.IsCompletedSuccessfully && !extension.Region.Equals(ActorRefs.Nobody))
                    registry.Register<AkkaKvRegion>(extension.Region);
            },
            TaskScheduler.Default);

        // A joining node waits for the Akka cluster, which later steps of the program may have to start.
        return options.Settings.Akka.Join ? Task.CompletedTask : extension.CheckOpeningAsync();
    }

    private static async Task<HealthCheckResult> CheckAsync(ActorSystem system, CancellationToken cancellation)
    {
        KvResult<NodeHealth> result = await AkkaKvExtension.Of(system).Api.HealthAsync(cancellation);
        if (!result.TryGetValue(out NodeHealth? health, out KvError? error))
            return HealthCheckResult.Unhealthy(error.Detail);
        var facts = health.Store.ToDictionary(fact => fact.Key, fact => (object)fact.Value, StringComparer.Ordinal);
        return health.Ready
            ? HealthCheckResult.Healthy($"{health.Node} is ready.", facts)
            : HealthCheckResult.Unhealthy(string.Join(" ", health.Reasons), data: facts);
    }
}

/// <summary>The key under which the shard region of the replicas is registered.</summary>
public sealed class AkkaKvRegion;
