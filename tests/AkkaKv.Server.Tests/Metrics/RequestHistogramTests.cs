using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Services;
using AkkaKv.Server.Metrics;
using AkkaKv.Serving.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace AkkaKv.Server.Tests.Metrics;

[Collection(nameof(ObservedCluster))]
public sealed class RequestHistogramTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "k");
    private static readonly PutRequest Put = new("v"u8.ToArray());

    [Fact]
    public async Task Each_request_counts_once_under_its_protocol_operation_and_outcome()
    {
        await using ObservedCluster cluster = await ObservedCluster.StartAsync();
        using AkkaKvClient client = cluster.Connect();
        var gateway = new KvRequestHandler(cluster.Nodes[0], "test", new ClusterMember("a"));

        await client.GetAsync(Key);
        await client.PutAsync(Key, Put);
        await client.PutAsync(EntryKey.FromText("no bucket", "k"), Put);
        await client.GetManyAsync([Key, EntryKey.FromText("carts", "other")]);
        await client.ListKeysAsync(new KeyQuery("carts"));
        await cluster.Http.GetAsync("/ids/invented");
        await cluster.Http.GetAsync("/kv/carts/k/placement");
        await cluster.Http.SendAsync(new(HttpMethod.Trace, "/kv/carts/k"));
        await cluster.Http.SendAsync(new(HttpMethod.Post, "/strong") { Headers = { { "Origin", "http://other.example" } } });
        await cluster.SendAsync("redis", "SET k v", "GET k", "GET none", "LPUSH k v", "INVENTED");
        await cluster.SendAsync("memcached", "set k 0 0 1 noreply", "v", "get k none", "invented");
        await InProcessNode.ClientOf(cluster.Nodes[0]).DeleteAsync(Key, null, null, default);
        gateway.TryAnswer(new KvGet(Key), ActorRefs.Nobody, ActorRefs.Nobody);
        gateway.TryAnswer(new KvPut(new EntryKey("carts", new byte[16_385]), Put), ActorRefs.Nobody, ActorRefs.Nobody);

        string[] expected =
        [
            "ok http get 1", "ok http put 1", "ok http batch-get 1", "ok http list 1", "not-attempted http put invalid-bucket 1",
            "not-attempted http ids unknown-scheme 1", "not-attempted http _OTHER method-not-allowed 1",
            "not-attempted http execute forbidden 1",
            "ok redis set 1", "ok redis get 2", "ok redis quit 1",
            "not-attempted redis lpush WRONGTYPE 1", "not-attempted redis _OTHER ERR 1",
            "ok memcached set 1", "ok memcached get 1", "ok memcached quit 1", "not-attempted memcached _OTHER ERROR 1",
            "ok in-process delete 1", "ok akka get 1", "not-attempted akka put invalid-key 1",
        ];
        await Wait.UntilAsync("all requests have ended", async () => CountsOf(await cluster.ScrapeAsync()).Length >= expected.Length);
        CountsOf(await cluster.ScrapeAsync()).Order().ShouldBe(expected.Order());
    }

    [Fact]
    public async Task A_program_gets_the_durations_of_its_calls_and_the_figures_of_its_node()
    {
        await using ObservedCluster cluster = await ObservedCluster.StartAsync();
        using AkkaKvClient client = cluster.Connect();
        using var exporter = new Recorder();
        using MeterProvider meters =
            Sdk.CreateMeterProviderBuilder().AddAkkaKvInstrumentation().AddReader(new BaseExportingMetricReader(exporter)).Build();

        await InProcessNode.ClientOf(cluster.Nodes[0]).GetAsync(Key, null, default);
        await client.PutAsync(Key, Put);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await client.GetAsync(Key, null, new(canceled: true)));
        meters.ForceFlush();

        exporter.Series.ShouldContain("akkakv.report_complete");
        exporter.Series.Where(series => series.StartsWith("db.", StringComparison.Ordinal)).ShouldBe(
        [
            "db.client.operation.duration carts get akkakv",
            $"db.client.operation.duration carts put akkakv 127.0.0.1 {cluster.Http.BaseAddress!.Port}",
            "db.client.operation.duration carts get akkakv cancelled",
        ]);
    }

    [Fact]
    public async Task Only_a_limited_number_of_valid_buckets_become_labels()
    {
        using var meter = new Meter("m");
        using Exposition exposition = Scrape.Open(meter);
        var metrics = new OperationMetrics(meter);

        metrics.Record("get", "no bucket", null, TimeSpan.Zero, new RequestFailure("invalid-bucket", KvOutcome.NotAttempted));
        for (int call = 0; call < 200; call++)
            metrics.Record("get", $"b{call % 100}", null, TimeSpan.Zero, null);

        CountsOf((await Scrape.TextAsync(exposition)).Split('\n')).ShouldBe(
            ["_OTHER get akkakv invalid-bucket 1", .. Enumerable.Range(0, 64).Select(at => $"b{at} get akkakv 2"), "_OTHER get akkakv 72"]);
    }

    [Fact]
    public void Recording_a_request_allocates_nothing()
    {
        using var meter = new Meter("m");
        using Exposition exposition = Scrape.Open(meter);
        var metrics = new RequestMetrics();
        metrics.AddTo(meter);
        metrics.IsEnabled.ShouldBeTrue();

        // The first one makes the time series.
        Enumerable.Range(0, 10).Min(_ =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            metrics.Start("redis", "get").Stop(failure: null);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }).ShouldBe(0);
    }

    // For each time series: the values of its labels, and its count.
    private static string[] CountsOf(string[] samples) =>
    [
        .. samples.Where(line => line.Contains("_duration_seconds_count{"))
            .Select(line => string.Join(' ', Regex.Matches(line, "(?<==\")[^\"]*|[0-9]+$").Select(part => part.Value))),
    ];

    private sealed class Recorder : BaseExporter<Metric>
    {
        public List<string> Series { get; } = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (Metric metric in batch)
            {
                foreach (MetricPoint point in metric.GetMetricPoints())
                {
                    List<object?> parts = [metric.Name];
                    foreach (KeyValuePair<string, object?> tag in point.Tags)
                        parts.Add(tag.Value);
                    Series.Add(string.Join(' ', parts));
                }
            }

            return ExportResult.Success;
        }
    }
}
