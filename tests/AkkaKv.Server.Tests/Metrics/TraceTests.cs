using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Wire.Codec;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace AkkaKv.Server.Tests.Metrics;

[Collection(nameof(ObservedCluster))]
public sealed class TraceTests : IAsyncLifetime
{
    private const string WebServer = "Microsoft.AspNetCore.Hosting.HttpRequestIn";
    private const string ToDisk = " > route to leader > order > store write > disk sync";

    private static readonly PutRequest Put = new("secret value"u8.ToArray());
    private static readonly RequestOptions Strict = new(Mode: QuorumMode.Strict);

    private readonly ConcurrentQueue<Activity> _spans = new();
    private ObservedCluster _cluster = null!;
    private AkkaKvClient _client = null!;
    private TracerProvider _traces = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ObservedCluster.StartAsync();
        _client = _cluster.Connect();
        Listen();
    }

    public async ValueTask DisposeAsync()
    {
        _traces.Dispose();
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_of_concurrent_writes_is_one_trace_from_the_client_to_the_disks_of_both_owners()
    {
        WriteReceipt[] receipts = await Task.WhenAll(Enumerable.Range(0, 24).Select(
            async number => (await _client.PutAsync(EntryKey.FromText($"b{number}", "secret"), Put, Strict)).Value));

        receipts.Select(receipt => receipt.Quorum!.Coordinator == "a").Distinct().Count().ShouldBe(2, "some writes are forwarded");
        foreach ((int number, WriteReceipt receipt) in receipts.Index())
        {
            string coordinator = receipt.Quorum!.Coordinator;
            string start = $"put b{number} > {WebServer} > put b{number}{(coordinator == "a" ? "" : " > coordinate write")}";
            Activity local = await SpanAsync($"{start} > replica put > store write > disk sync");
            Activity remote = await SpanAsync($"{start} > replica merge > store write > disk sync");

            local.GetTagItem("akkakv.node").ShouldBe(coordinator);
            remote.GetTagItem("akkakv.node").ShouldNotBeNull().ShouldNotBe(coordinator);
            remote.TraceId.ShouldBe(local.TraceId);
        }

        _spans.ShouldAllBe(span => !(span.DisplayName + string.Join(' ', span.TagObjects)).Contains("secret"));
    }

    [Fact]
    public async Task A_strong_write_is_traced_to_the_sync_of_its_entry()
    {
        var request = new StrongRequest("strong:s", [new StrongStep(StepKind.Put, "k"u8.ToArray()) { Value = Put.Value }]);

        await Wait.UntilAsync("the new nodes vote", async () => (await _client.ExecuteAsync(request)).IsSuccess);

        await SpanAsync($"execute strong:s > {WebServer} > execute strong:s{ToDisk}");
    }

    [Fact]
    public async Task An_ordered_put_and_a_command_are_traced_through_the_leader_to_the_disks_of_both_owners()
    {
        await using ObservedCluster ordering = await ObservedCluster.StartOrderingAsync();
        using AkkaKvClient client = ordering.Connect();

        (await client.PutAsync(EntryKey.FromText("carts", "k"), Put, new() { Order = WriteOrder.Replace })).Error.ShouldBeNull();
        await ordering.SendAsync("redis", "incr k");

        foreach (string request in new[] { "put carts", "command " })
        {
            await Wait.UntilAsync(request + ToDisk, () => _spans
                .Where(span => PathOf(span) is var path && path.Contains(request) && path.EndsWith(ToDisk, StringComparison.Ordinal))
                .DistinctBy(span => span.GetTagItem("akkakv.node")).Count() == 2);
        }
    }

    [Fact]
    public async Task Ordered_puts_that_share_their_batches_each_keep_their_spans()
    {
        await using ObservedCluster ordering = await ObservedCluster.StartOrderingAsync();
        using AkkaKvClient client = ordering.Connect();

        await Task.WhenAll(Enumerable.Range(0, 16).Select(async number =>
        {
            (await client.PutAsync(EntryKey.FromText($"b{number}", "k"), Put, new() { Order = WriteOrder.Replace })).Error.ShouldBeNull();
            string path = $"put b{number}{ToDisk}";
            await Wait.UntilAsync(path, () => _spans.Where(span => PathOf(span).EndsWith(path, StringComparison.Ordinal))
                .DistinctBy(span => span.GetTagItem("akkakv.node")).Count() == 2);
        }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_traced_transaction_shows_its_steps_and_sends_no_more_messages(bool isScript)
    {
        var sent = new ConcurrentQueue<Message>();
        _traces.Dispose();
        await using ObservedCluster ordering = await ObservedCluster.StartOrderingAsync(sent.Enqueue);
        string[] keys = [.. Enumerable.Range(0, 24).Select(number => $"k{number}")], writes = [.. keys.Select(key => $"incr {key}")];
        string[] lines = isScript
            ? [$"eval \"for _, key in ipairs(KEYS) do redis.call('incr', key) end\" {keys.Length} {string.Join(' ', keys)}"]
            : ["multi", .. writes, "exec"];

        Message[] untraced = await RequestsAsync();
        Listen();
        Message[] traced = await RequestsAsync();

        untraced.OfType<TracedRequest>().ShouldBeEmpty();
        traced.Length.ShouldBeLessThanOrEqualTo(untraced.Length);
        traced.OfType<TracedRequest>().ShouldNotBeEmpty();
        await Wait.UntilAsync("its syncs", () => _spans
            .Where(span => PathOf(span) is var path && path.StartsWith("transaction db0", StringComparison.Ordinal)
                && path.EndsWith(ToDisk, StringComparison.Ordinal))
            .DistinctBy(span => span.GetTagItem("akkakv.node")).Count() == 3);

        // The first runs also find the leaders. The single writes wait until the prepares are applied.
        async Task<Message[]> RequestsAsync()
        {
            var runs = new List<Message[]>();
            for (sent.Clear(); runs.Count < 6; sent.Clear())
            {
                await ordering.SendAsync("redis", [.. lines, .. writes]);
                runs.Add([.. sent.Where(one => Unwrap(one) is LeaderRequests batch
                    && Array.Exists(batch.Requests, request => request.Task is ProgramTask or TransactionTask))]);
            }

            return runs.MinBy(run => run.Length)!;
        }
    }

    [Fact]
    public async Task A_transaction_on_strong_keys_is_traced_from_its_client_to_the_syncs_of_its_entries()
    {
        await using ObservedCluster ordering = await ObservedCluster.StartOrderingAsync();
        using AkkaKvClient client = ordering.Connect();
        StrongStep[] puts = [.. "abcd".Select(key => new StrongStep(StepKind.Put, new[] { (byte)key }) { Value = Put.Value })];

        (await client.ExecuteAsync(new StrongRequest("strong:s", puts))).Error.ShouldBeNull();

        await Wait.UntilAsync("an entry has its spans", () => _spans.Select(PathOf).Any(path =>
            path.StartsWith($"execute strong:s > {WebServer}", StringComparison.Ordinal)
            && path.EndsWith($"transaction strong:s{ToDisk}", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_put_that_cannot_be_ordered_keeps_its_trace()
    {
        RequestOptions ownN = RequestOptions.One with { N = 1, Order = WriteOrder.Replace };

        (await _client.PutAsync(EntryKey.FromText("carts", "k"), Put, ownN)).Error.ShouldBeNull();

        Activity read = await SpanAsync($"put carts > {WebServer} > put carts > replica read");
        await Wait.UntilAsync("its sync", () => _spans.Any(span => span.DisplayName == "disk sync" && span.TraceId == read.TraceId));
    }

    [Fact]
    public async Task A_sampled_read_is_an_exemplar_of_the_histogram()
    {
        (await _client.GetAsync(EntryKey.FromText("carts", "k"))).IsSuccess.ShouldBeTrue();

        Activity read = await SpanAsync($"get carts > {WebServer} > get carts > replica read");
        string[] samples = await _cluster.ScrapeAsync("application/openmetrics-text");

        samples.Where(line => line.Contains("trace_id")).ShouldHaveSingleItem()
            .ShouldMatch($"^akkakv_request_duration_seconds_bucket.* # .*trace_id=\"{read.TraceId}\"");
    }

    [Fact]
    public async Task The_span_of_a_refused_call_follows_the_conventions_for_databases()
    {
        await _client.GetAsync(EntryKey.FromText("carts", "secret"), new RequestOptions(N: 2, R: 3));

        Activity call = await SpanAsync("get carts");

        (call.Source.Name, call.Kind, call.Status).ShouldBe(("AkkaKv.Client", ActivityKind.Client, ActivityStatusCode.Error));
        call.TagObjects.Select(tag => $"{tag.Key}={tag.Value}").ShouldBe(
        [
            "db.system.name=akkakv", "db.operation.name=get", "db.collection.name=carts", "server.address=127.0.0.1",
            $"server.port={_cluster.Http.BaseAddress!.Port}", "error.type=invalid-quorum", "akkakv.outcome=not-attempted",
        ]);
    }

    [Fact]
    public async Task A_listener_that_throws_on_an_event_loop_does_not_stop_the_node()
    {
        var failed = new ConcurrentBag<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "AkkaKv",
            ActivityStarted = span => FailAt("replica merge", span),
            ActivityStopped = span => FailAt("replica put", span),
        };
        ActivitySource.AddActivityListener(listener);

        (await _client.PutAsync(EntryKey.FromText("carts", "k"), Put)).Error.ShouldBeNull();

        await Wait.UntilAsync("both callbacks have thrown", () => failed.Count >= 2);
        _cluster.Nodes.ShouldAllBe(node => !node.Stopped.IsCompleted);

        void FailAt(string name, Activity span)
        {
            if (span.DisplayName != name)
                return;
            failed.Add(name);
            throw new InvalidOperationException("A defect of the listener.");
        }
    }

    private static Message Unwrap(Message message) => (message as TracedRequest)?.Request ?? message;

    private void Listen() => _traces = Sdk.CreateTracerProviderBuilder()
        .AddAkkaKvInstrumentation().AddSource("Microsoft.AspNetCore", "System.Net.Http").AddProcessor(new Recorder(_spans)).Build();

    private Task<Activity> SpanAsync(string path) =>
        Wait.ForAsync(path, () => Task.FromResult(_spans.FirstOrDefault(span => PathOf(span) == path)));

    private string PathOf(Activity? span) => span switch
    {
        null => "(missing)",
        { ParentId: null } => NameOf(span),
        _ => $"{PathOf(_spans.FirstOrDefault(parent => parent.SpanId == span.ParentSpanId))} > {NameOf(span)}",
    };

    private static string NameOf(Activity span) => span.OperationName == WebServer ? WebServer : span.DisplayName;

    private sealed class Recorder(ConcurrentQueue<Activity> spans) : BaseProcessor<Activity>
    {
        public override void OnEnd(Activity data) => spans.Enqueue(data);
    }
}
