using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using ShopCart;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class AspireClientTests(SharedCluster cluster)
{
    [Fact]
    public async Task A_project_reaches_the_cluster_that_it_references_and_both_send_telemetry()
    {
        await cluster.App.UntilHealthyAsync("shop");
        using HttpClient shop = cluster.App.CreateHttpClient("shop");

        (await shop.PostAsync("/carts/aspire/tea", null)).EnsureSuccessStatusCode();

        (await cluster.Client.Bucket<Cart>("shop-carts").GetAsync("aspire"))!.Additions.ShouldHaveSingleItem().Product.ShouldBe("tea");
        foreach ((string path, string text) in SharedCluster.Telemetry)
            await Wait.UntilAsync($"{text} is sent to {path}", () => cluster.Dashboard.Received(path, text).IsCompleted);
    }

    [Fact]
    public async Task Each_client_has_a_health_check_of_its_own_cluster()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kv"] = cluster.Urls;
        builder.Configuration["ConnectionStrings:gone"] = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        builder.Configuration["gone:Client:AttemptsMax"] = "1";
        builder.AddAkkaKvClient("kv").AddKeyedAkkaKvClient("kv").AddKeyedAkkaKvClient("gone");
        using IHost host = builder.Build();

        HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        report.Entries["akkakv-client"].Status.ShouldBe(HealthStatus.Healthy);
        report.Entries["akkakv-client-kv"].Status.ShouldBe(HealthStatus.Healthy);
        report.Entries["akkakv-client-gone"].Status.ShouldBe(HealthStatus.Unhealthy);
    }

    [Fact]
    public void Settings_come_from_the_configuration_and_then_from_the_code()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:kv"] = cluster.Urls;
        builder.Configuration["Aspire:AkkaKv:DisableHealthChecks"] = "true";
        builder.Configuration["Aspire:AkkaKv:kv:DisableTracing"] = "true";
        builder.Configuration["Aspire:AkkaKv:kv:DisableMetrics"] = "true";
        builder.AddAkkaKvClient("kv", settings => settings.DisableMetrics = false);
        using IHost host = builder.Build();

        host.Services.GetService<IAkkaKvClient>().ShouldNotBeNull();
        host.Services.GetService<HealthCheckService>().ShouldBeNull();
        host.Services.GetService<TracerProvider>().ShouldBeNull();
        host.Services.GetService<MeterProvider>().ShouldNotBeNull();
    }
}
