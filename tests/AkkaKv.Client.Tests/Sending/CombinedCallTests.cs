using System.Diagnostics;
using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>The clock of these clients is stopped, so no batch counts as stalled on a slow machine.</summary>
public sealed class CombinedCallTests
{
    private const int Calls = 400;
    private const int HangingCalls = 4;

    [Fact]
    public async Task Concurrent_writes_share_requests_and_each_gets_its_own_result()
    {
        using var node = new FakeNode(Write);
        using AkkaKvClient client = ClientOf(node);

        KvResult<WriteReceipt>[] results = await PutAllAsync(client);

        results.Select(result => result.Value.Tag).ShouldBe(Names);
        Written(node).ShouldBe(Names, ignoreOrder: true);
        node.Requests.Count.ShouldBeLessThan(Calls / 2);
    }

    [Theory]
    [InlineData(ActivitySamplingResult.None, false)]
    [InlineData(ActivitySamplingResult.PropagationData, false)]
    [InlineData(ActivitySamplingResult.None, true)]
    public async Task The_sampler_sees_each_call_once_and_only_sampled_calls_lose_their_batch(ActivitySamplingResult dropped, bool refuses)
    {
        using var node = new FakeNode(request =>
            refuses && request.Method == "POST" ? FakeAnswer.Problem(403, "forbidden", "not-attempted", retryable: false) : Write(request));
        using AkkaKvClient client = ClientOf(node);
        using var parent = new Activity("unsampled");
        (ActivityTraceId trace, int asked, int recorded) = (parent.Start().TraceId, 0, 0);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "AkkaKv.Client",
            Sample = (ref call) => call.Parent.TraceId != trace ? ActivitySamplingResult.None
                : Interlocked.Increment(ref asked) % 40 == 0 ? ActivitySamplingResult.AllDataAndRecorded
                : dropped,
            ActivityStopped = span => Interlocked.Add(ref recorded, span is { Recorded: true, DisplayName: "put b" } ? 1 : 0),
        };
        ActivitySource.AddActivityListener(listener);

        (await PutAllAsync(client)).ShouldAllBe(result => result.IsSuccess);

        (asked, recorded).ShouldBe((HangingCalls + Calls, Calls / 40));
        node.Requests.Count(request => request.Method == "PUT").ShouldBeInRange(recorded, refuses ? asked : Calls / 2);
        node.Requests.Where(request => request.Method == "POST")
            .Select(request => ActivityContext.Parse(request.Header("traceparent")!, traceState: null).TraceFlags)
            .ShouldAllBe(flags => !flags.HasFlag(ActivityTraceFlags.Recorded));
    }

    [Fact]
    public async Task Calls_that_follow_each_other_are_sent_alone()
    {
        using var node = new FakeNode(Write);
        using AkkaKvClient client = ClientOf(node);

        foreach (string name in Names.Take(10))
            await PutAsync(client, name);

        node.Requests.Count(request => request.Method == "PUT").ShouldBe(10);
    }

    [Fact]
    public async Task A_forbidden_key_fails_no_other_call()
    {
        using var node = new FakeNode(request =>
            KeysOf(request).Any(IsOdd) ? FakeAnswer.Problem(403, "forbidden", "not-attempted", retryable: false) : Write(request));
        using AkkaKvClient client = ClientOf(node);

        (await PutAllAsync(client)).Select(result => result.Error?.Code == KvErrorCode.Forbidden).ShouldBe(Names.Select(IsOdd));

        node.Requests.ShouldContain(request => request.Method == "POST");
    }

    [Fact]
    public async Task The_writes_of_a_batch_without_a_response_are_indeterminate_and_are_not_repeated()
    {
        using var node = new FakeNode(request => request.Method == "POST" ? FakeAnswer.Abort : Write(request));
        using AkkaKvClient client = ClientOf(node);

        KvResult<WriteReceipt>[] results = await PutAllAsync(client);

        string[] lost = [.. node.Requests.Where(request => request.Method == "POST").SelectMany(KeysOf)];
        lost.ShouldNotBeEmpty();
        Names.Where((_, at) => results[at].Error?.Outcome == KvOutcome.Indeterminate).ShouldBe(lost, ignoreOrder: true);
        Written(node).ShouldBe(Names, ignoreOrder: true);
    }

    [Fact]
    public async Task A_batch_has_one_quorum_and_no_key_twice()
    {
        using var node = new FakeNode(Write);
        using AkkaKvClient client = ClientOf(node);

        await Task.WhenAll(Enumerable.Range(0, Calls).Select(at => PutAsync(client, $"{at % 20}", at % 2 == 1 ? new(W: 3) : null)));

        Written(node).Count().ShouldBe(Calls);
        foreach (FakeRequest request in node.Requests)
        {
            KeysOf(request).ShouldBeUnique();
            KeysOf(request).ShouldAllBe(key => IsOdd(key) == (request.Query == "w=3"));
        }
    }

    [Fact]
    public async Task A_cancelled_call_ends_alone_and_disposal_ends_the_others()
    {
        using var node = new FakeNode(_ => FakeAnswer.Hang);
        using var stop = new CancellationTokenSource();
        AkkaKvClient client = ClientOf(node);
        Task[] others = [.. Names.Take(20).Select(name => PutAsync(client, name))];
        Task cancelled = PutAsync(client, "cancelled", null, stop.Token);

        await stop.CancelAsync();

        (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled)).CancellationToken.ShouldBe(stop.Token);
        others.ShouldAllBe(call => !call.IsCompleted);
        client.Dispose();
        foreach (Task call in others)
            await Assert.ThrowsAsync<ObjectDisposedException>(() => call);
    }

    [Fact]
    public async Task Batches_that_hang_delay_only_their_own_calls()
    {
        using var node = new FakeNode(request => request.Method == "POST" ? FakeAnswer.Hang : Write(request));
        var options = new AkkaKvClientOptions { Endpoints = [node.Url], Deadline = TimeSpan.FromHours(1), AttemptTimeout = TimeSpan.FromHours(1) };
        using var client = new AkkaKvClient(options, TimeProvider.System, new Random(1));

        Task<KvResult<WriteReceipt>>[] calls = [.. Names.Select(name => PutAsync(client, name))];

        // Two batches hold at most 128 calls.
        (await Task.WhenEach(calls).Take(Calls - 128).CountAsync(call => call.Result.IsSuccess)).ShouldBe(Calls - 128);
    }

    private static IEnumerable<string> Names => Enumerable.Range(0, Calls).Select(at => $"{at}");

    private static bool IsOdd(string name) => name[^1] % 2 == 1;

    private static AkkaKvClient ClientOf(FakeNode node) => new(new() { Endpoints = [node.Url] }, new StoppedClock(), new Random(1));

    private static Task<KvResult<WriteReceipt>[]> PutAllAsync(AkkaKvClient client)
    {
        // These never end, so that the calls are concurrent however fast the node responds.
        for (int call = 0; call < HangingCalls; call++)
            _ = PutAsync(client, "hang0");
        return Task.WhenAll(Names.Select(name => PutAsync(client, name)));
    }

    private static Task<KvResult<WriteReceipt>> PutAsync(
        AkkaKvClient client, string name, RequestOptions? options = null, CancellationToken stop = default) =>
        client.PutAsync(EntryKey.FromText("b", name), new PutRequest(new byte[10]), options, stop).AsTask();

    private static IEnumerable<string> Written(FakeNode node) => node.Requests.SelectMany(KeysOf).Where(key => key != "hang0");

    private static string[] KeysOf(FakeRequest request) => request.Method switch
    {
        "PUT" => [request.Path["/kv/b/".Length..]],
        "POST" => [.. JsonElement.Parse(request.Body).EnumerateArray()
            .Select(entry => Encoding.UTF8.GetString(entry.GetProperty("keyBase64").GetBytesFromBase64()))],
        _ => [],
    };

    private static FakeAnswer Write(FakeRequest request) => (request.Method, KeysOf(request)) switch
    {
        (_, ["hang0"]) => FakeAnswer.Hang,
        ("PUT", [var key]) => new FakeAnswer(204, [], ("ETag", $"\"{key}\""), FakeAnswer.Siblings(1)),
        var (_, keys) => FakeAnswer.Json(200, JsonSerializer.Serialize(keys.Select(tag => new { tag, siblingCount = 1 }))),
    };

    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 1;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(static _ => { }, state, dueTime, period);
    }
}
