using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace AkkaKv.Aspire.Hosting;

/// <summary>The nodes of a cluster as executable resources: their endpoints and their arguments.</summary>
internal static class LocalNodes
{
    public const string Dotnet = "dotnet";

    private const string Loopback = "127.0.0.1";

    private static readonly string Release =
        typeof(LocalNodes).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public static AkkaKvResource AddTo(IDistributedApplicationBuilder builder, string name, int count, int? port)
    {
        // The working directory decides which NuGet.config finds the tool.
        ExecutableResource[] nodes = [.. Enumerable.Range(0, count)
            .Select(index => new ExecutableResource($"{name}-{NameOf(index)}", Dotnet, builder.AppHostDirectory))];
        var cluster = new AkkaKvResource(name, nodes, UrlsOf(nodes));
        IResourceBuilder<ExecutableResource> setup = AddSetup(builder, cluster);
        foreach ((int index, ExecutableResource node) in nodes.Index())
        {
            builder.AddResource(node)
                .WithParentRelationship(cluster)
                .WithLoopbackEndpoint("http", "http", port + index)
                .WithLoopbackEndpoint("peer", "tcp")
                .WithLoopbackEndpoint("akka", "tcp")
                .WithArgs(context => ArgumentsOf(cluster, index).ForEach(context.Args.Add))
                .WaitForCompletion(setup)
                .WithHttpHealthCheck("/ready")
                .WithOtlpExporter();
        }

        return cluster;
    }

    // Without Aspire's proxy: it accepts connections for a node that is down, which would make refused writes indeterminate.
    public static IResourceBuilder<ExecutableResource> WithLoopbackEndpoint(
        this IResourceBuilder<ExecutableResource> node, string name, string scheme, int? port = null) => node
        .WithEndpoint(port: port, scheme: scheme, name: name, isProxied: false)
        .WithEndpoint(name, endpoint => endpoint.TargetHost = Loopback);

    public static string AddressOf(this ExecutableResource node, string endpoint) => $"{Loopback}:{node.GetEndpoint(endpoint).Port}";

    // Processes that download a tool at the same time fail on each other's files. So one runs first, and after those of other clusters.
    private static IResourceBuilder<ExecutableResource> AddSetup(IDistributedApplicationBuilder builder, AkkaKvResource cluster)
    {
        IResourceBuilder<ExecutableResource> setup = builder.AddExecutable($"{cluster.Name}-setup", Dotnet, builder.AppHostDirectory)
            .WithParentRelationship(cluster)
            .WithArgs(context => Array.ForEach<string>([.. ServerOf(cluster), "--version"], context.Args.Add));
        cluster.Setup = setup.Resource;
        return builder.Resources.OfType<AkkaKvResource>().LastOrDefault()?.Setup is { } earlier
            ? setup.WaitForCompletion(builder.CreateResourceBuilder(earlier))
            : setup;
    }

    private static string[] ServerOf(AkkaKvResource cluster) =>
        cluster.ServerArguments ?? ["tool", "exec", $"AkkaKv.Server@{Release}", "--yes", "--"];

    private static string NameOf(int index) => $"node-{index + 1}";

    private static ReferenceExpression UrlsOf(ExecutableResource[] nodes) => nodes
        .Select(node => ReferenceExpression.Create($"{node.GetEndpoint("http")}"))
        .Aggregate((earlier, next) => ReferenceExpression.Create($"{earlier},{next}"));

    private static List<string> ArgumentsOf(AkkaKvResource cluster, int index)
    {
        IReadOnlyList<ExecutableResource> nodes = cluster.Nodes;
        string[] standby = nodes.Count > 1 ? [$"--Ids:TicketStandby={NameOf(1)}"] : [];
        return
        [
            .. ServerOf(cluster),
            $"--node={NameOf(index)}",
            $"--data={Path.Combine(cluster.DataDirectory!, NameOf(index))}",
            .. nodes.Select(MemberOf),
            $"--Akka:Port={nodes[index].GetEndpoint("akka").Port}",
            $"--Akka:Seeds={string.Join(',', nodes.Select(node => node.AddressOf("akka")))}",
            $"--Cluster:N={Math.Min(3, nodes.Count)}",
            $"--Cluster:R={Math.Min(2, nodes.Count)}",
            $"--Cluster:W={Math.Min(2, nodes.Count)}",
            "--Node:Loops=1",
            "--Metrics:OtlpIntervalMillis=2000",
            "--Metrics:OtlpTracesPerMillion=0",
            $"--Ids:IncrementNodes={nodes.Count}",
            $"--Ids:IncrementIndex={index}",
            $"--Ids:TicketPrimary={NameOf(0)}",
            .. standby,
        ];
    }

    private static string MemberOf(ExecutableResource node, int index) =>
        $"--member=name={NameOf(index)},endpoint={node.AddressOf("peer")},http=http://{node.AddressOf("http")}";
}
