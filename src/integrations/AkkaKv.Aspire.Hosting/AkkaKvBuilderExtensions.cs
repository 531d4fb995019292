using AkkaKv.Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Aspire.Hosting;

/// <summary>Adds AkkaKv to an Aspire app host. See docs/using/extensions.md.</summary>
public static class AkkaKvBuilderExtensions
{
    private const int NodesMax = 9;

    /// <summary>Adds a cluster of processes on loopback, which run the dotnet tool <c>AkkaKv.Server</c> of this release.</summary>
    /// <remarks>A published app has no nodes. It takes the URLs of an existing cluster from the parameter <c>NAME-urls</c>.</remarks>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="nodes">1 to 9. With fewer than three, the default N, R and W shrink to fit.</param>
    /// <param name="port">The first node's HTTP port; the other nodes use the next ones. Null takes free ports.</param>
    public static IResourceBuilder<AkkaKvResource> AddAkkaKv(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, NodesMax);
        if (builder.ExecutionContext.IsPublishMode)
        {
            ParameterResource urls = builder.AddParameter($"{name}-urls").Resource;
            return builder.AddResource(new AkkaKvResource(name, [], ReferenceExpression.Create($"{urls}")));
        }

        AkkaKvResource cluster = LocalNodes.AddTo(builder, name, nodes, port);
        builder.Services.TryAddKeyedSingleton<TemporaryDirectory>(name);
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            cluster.DataDirectory ??= start.Services.GetRequiredKeyedService<TemporaryDirectory>(name).Path;
            PortsFile.Restore(cluster);
            return Task.CompletedTask;
        });
        builder.Eventing.Subscribe<BeforeResourceStartedEvent>(cluster.Nodes[0], (_, stop) => PortsFile.SaveAsync(cluster, stop));
        return builder.AddResource(cluster)
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "AkkaKv", State = KnownResourceStates.Starting, Properties = [] })
            .WithIconName("DatabaseMultiple")
            .OnInitializeResource(ClusterState.FollowNodesAsync);
    }

    /// <summary>Keeps the data and the ports from one run to the next. Otherwise the data is deleted when the app host ends.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="path">Absolute, or relative to the app host's directory. Null for <c>data/NAME</c>.</param>
    public static IResourceBuilder<AkkaKvResource> WithDataDirectory(this IResourceBuilder<AkkaKvResource> builder, string? path = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.DataDirectory = builder.FullPathOf(path ?? Path.Combine("data", builder.Resource.Name));
        return builder;
    }

    /// <summary>Runs a server that is on this machine instead of the dotnet tool.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="path"><c>AkkaKv.Server.dll</c> or an executable; absolute, or relative to the app host's directory.</param>
    public static IResourceBuilder<AkkaKvResource> WithServer(this IResourceBuilder<AkkaKvResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        string server = builder.FullPathOf(path);
        bool isAssembly = server.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
        builder.Resource.ServerArguments = isAssembly ? ["exec", server] : [];
        string command = isAssembly ? LocalNodes.Dotnet : server;
        if (builder.Resource.Setup is { } setup)
            builder.ApplicationBuilder.CreateResourceBuilder(setup).WithCommand(command);
        return builder.WithEachNode(node => node.WithCommand(command));
    }

    /// <summary>
    /// Gives every node a setting of docs/reference/configuration.md, as an argument. The last value of a setting counts.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="name">Such as <c>Buckets:carts:W</c>.</param>
    /// <param name="value">Other users of the machine can see it, so pass a secret as <c>file:PATH</c>.</param>
    public static IResourceBuilder<AkkaKvResource> WithSetting(this IResourceBuilder<AkkaKvResource> builder, string name, string value)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(value);
        return builder.WithEachNode(node => node.WithArgs($"--{name}={value}"));
    }

    /// <summary>Gives every node the endpoint <c>redis</c> for Redis clients. Any node takes the commands for every key.</summary>
    public static IResourceBuilder<AkkaKvResource> WithRedisEndpoints(this IResourceBuilder<AkkaKvResource> builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithEachNode(node => node
            .WithLoopbackEndpoint("redis", "tcp")
            .WithArgs(context => context.Args.Add($"--Node:RedisListen={node.Resource.AddressOf("redis")}")));
    }

    private static IResourceBuilder<AkkaKvResource> WithEachNode(
        this IResourceBuilder<AkkaKvResource> builder, Action<IResourceBuilder<ExecutableResource>> configure)
    {
        foreach (ExecutableResource node in builder.Resource.Nodes)
            configure(builder.ApplicationBuilder.CreateResourceBuilder(node));
        return builder;
    }

    private static string FullPathOf(this IResourceBuilder<AkkaKvResource> builder, string path) =>
        Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
}
