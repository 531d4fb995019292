using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using TempDirectory = AkkaKv.Cluster.Tests.Processes.TempDirectory;

namespace AkkaKv.Samples.Tests;

/// <summary>The three nodes and the shop of samples/AppHost. Tests host the other samples in their own process.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private const string Metrics = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
    private const string Traces = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

    private readonly TempDirectory _data = new();

    public DistributedApplication App { get; private set; } = null!;

    public AkkaKvClient Client { get; private set; } = null!;

    public string Urls { get; private set; } = "";

    internal static (string Path, string Text)[] Telemetry { get; } =
        [(Metrics, "akkakv.store_keys"), (Metrics, "AkkaKv.Client"), (Traces, "AkkaKv.Client"), (Traces, "kv-node-")];

    /// <summary>Takes the place of Aspire's dashboard.</summary>
    internal Collector Dashboard { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Dashboard = await Collector.StartAsync(HttpProtocols.Http2, Telemetry);
        var builder = await SampleApp.CreateAsync($"--Data={_data.Path}");
        builder.Configuration["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = Dashboard.Url;
        builder.CreateResourceBuilder<AkkaKvResource>("kv")
            .WithSetting("Cluster:Partitions", "16")
            .WithSetting("Limits:RequestTimeoutMillis", "30000");
        foreach ((string name, string value) in PatienceOf("kv"))
            builder.CreateResourceBuilder<ProjectResource>("shop").WithArgs($"--{name}={value}");
        foreach (ProjectResource other in builder.Resources.OfType<ProjectResource>().Where(project => project.Name != "shop").ToArray())
            builder.CreateResourceBuilder(other).WithExplicitStart();
        App = await builder.BuildAsync();
        await App.StartAsync().WaitAsync(SampleApp.Patience);
        Client = await App.ConnectAsync("kv");
        Urls = (await App.GetConnectionStringAsync("kv"))!;
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        await (App?.DisposeAsync() ?? default);
        await Dashboard.DisposeAsync();
        _data.Dispose();
    }

    internal SampleHost<T> Host<T>(params (string Name, string Value)[] settings)
        where T : class => new(
        [("ConnectionStrings:AkkaKv", Urls), ("ConnectionStrings:kv", Urls), .. PatienceOf("AkkaKv"), .. PatienceOf("kv"), .. settings]);

    // A machine under load may stall for seconds.
    private static (string Name, string Value)[] PatienceOf(string client) =>
        [($"{client}:Client:AttemptTimeout", "00:00:40"), ($"{client}:Client:Deadline", "00:01:30")];
}

[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>;
