using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Node.Metrics;
using AkkaKv.Server.Metrics;
using AkkaKv.AspNetCore.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Server.Tests.Metrics;

[Collection(nameof(ObservedCluster))]
public sealed class OtlpExportTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_collector_gets_the_metrics_as_protobuf()
    {
        var received = new TaskCompletionSource<(string Path, string? Type, string Body)>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication collector = await CollectorAsync(received);
        using var metrics = new NodeMetrics(new FakeAkkaKv { Report = NodeMetricsTests.Report() }, "node-1", TimeProvider.System);
        var target = new OtlpTarget(new Uri(collector.Urls.Single()), TimeSpan.FromHours(1), "node-1");

        await using OtlpExport export = OtlpExport.Start(metrics, target, TimeProvider.System);
        (string path, string? type, string body) = await received.Task.WaitAsync(Patience);

        path.ShouldBe("/v1/metrics");
        type.ShouldBe("application/x-protobuf");
        body.ShouldContain("akkakv.read_repairs");
        body.ShouldContain("akkakv.phi");
        body.ShouldContain("node-2");
        body.ShouldContain("service.instance.id");
    }

    [Fact]
    public async Task A_collector_gets_only_the_traces_that_a_client_has_sampled_and_no_key()
    {
        var received = new TaskCompletionSource<(string, string?, string Body)>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication collector = await CollectorAsync(received, "/v1/traces");
        await using ObservedCluster cluster = await ObservedCluster.StartAsync();
        var target = new OtlpTarget(new Uri(collector.Urls.Single() + "/v1/metrics"), TimeSpan.FromHours(1), "a", TracesPerMillion: 0);

        await using (OtlpExport.Start(cluster.Metrics, target, TimeProvider.System))
        {
            (await cluster.Http.PutAsync("/kv/unsampled/secret", new StringContent("v"))).EnsureSuccessStatusCode();
            cluster.Http.DefaultRequestHeaders.Add("traceparent", $"00-{Convert.ToHexStringLower("a client's trace"u8)}-{1:x16}-01");
            (await cluster.Http.PutAsync("/kv/carts/secret", new StringContent("v"))).EnsureSuccessStatusCode();
            (await cluster.Http.GetAsync("/kv/carts?key=secret")).EnsureSuccessStatusCode();
        }

        string body = (await received.Task.WaitAsync(Patience)).Body;
        body.ShouldContain("a client's trace");
        body.ShouldContain("disk sync");
        body.ShouldNotContain("unsampled");
        body.ShouldNotContain("secret");
    }

    [Fact]
    public async Task Stopping_does_not_need_a_collector()
    {
        using var metrics = new NodeMetrics(new FakeAkkaKv(), "node-1", TimeProvider.System);
        // Bound, so that no other socket gets it, and not listening: it refuses.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var url = new Uri($"http://{closed.LocalEndPoint}");
        OtlpExport export = OtlpExport.Start(metrics, new OtlpTarget(url, TimeSpan.FromHours(1), "node-1"), TimeProvider.System);

        await export.DisposeAsync().AsTask().WaitAsync(Patience);
    }

    private static async Task<WebApplication> CollectorAsync(
        TaskCompletionSource<(string Path, string? Type, string Body)> received, string? onlyPath = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication app = builder.Build();
        app.Run(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            if (onlyPath is null || context.Request.Path == onlyPath)
                received.TrySetResult((context.Request.Path, context.Request.ContentType, Encoding.Latin1.GetString(body.ToArray())));
        });
        await app.StartAsync();
        return app;
    }
}
