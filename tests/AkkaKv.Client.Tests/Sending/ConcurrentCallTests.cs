using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Fakes;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>Calls that wait for a slot, a response or a retry. No time passes unless a test says so.</summary>
public sealed class ConcurrentCallTests : IDisposable
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly EntryKey Stuck = EntryKey.FromText("b", "stuck");
    private static readonly PutRequest Value = new("v"u8.ToArray()) { LastWriteWins = true };

    private readonly FakeStore _store =
        new() { Before = request => request.Path.EndsWith("stuck", StringComparison.Ordinal) ? FakeAnswer.Hang : null };
    private readonly FakeStore _other = new();
    private readonly CountingTime _time = new();

    private AkkaKvClientOptions OneSlot => new() { Endpoints = [_store.Url], ConnectionsPerEndpointMax = 1 };

    private AkkaKvClientOptions Both => new() { Endpoints = [_store.Url, _other.Url] };

    public void Dispose()
    {
        _store.Dispose();
        _other.Dispose();
    }

    [Fact]
    public async Task A_write_that_times_out_in_the_clients_queue_was_not_attempted()
    {
        using AkkaKvClient client = Connect(OneSlot with { AttemptTimeout = OneSlot.Deadline });
        _ = client.PutAsync(Stuck, Value).AsTask();
        var queued = client.PutAsync(Key, Value).AsTask();
        await UntilRequestsAsync(1);

        _time.Advance(TimeSpan.FromSeconds(9));

        KvError error = (await queued.WaitAsync(Wait.Long)).Error.ShouldNotBeNull();
        (error.Code, error.Outcome, _store.KeyCount).ShouldBe((KvErrorCode.Busy, KvOutcome.NotAttempted, 0));
    }

    [Fact]
    public async Task A_watch_does_not_hold_up_other_calls()
    {
        using AkkaKvClient client = Connect(OneSlot);
        _ = client.PollEventsAsync(new WatchQuery("stuck")).AsTask();
        await UntilRequestsAsync(1);

        (await client.PutAsync(Key, Value).AsTask().WaitAsync(Wait.Long)).Error.ShouldBeNull();
    }

    [Fact]
    public async Task Disposal_ends_calls_that_pause_run_or_queue_and_later_ones()
    {
        _store.After = _ => FakeAnswer.Problem(429, "busy", "not-attempted", retryable: true);
        using AkkaKvClient client = Connect(OneSlot);
        Task[] calls = [client.GetAsync(Key).AsTask(), client.PutAsync(Stuck, Value).AsTask(), client.GetAsync(Key).AsTask()];
        await UntilRequestsAsync(2);

        client.Dispose();

        foreach (Task call in (Task[])[.. calls, client.DeleteAsync(Key).AsTask(), client.DiagnosticsOf(_other.Url).HealthAsync().AsTask()])
            await Should.ThrowAsync<ObjectDisposedException>(call.WaitAsync(Wait.Long));
    }

    [Fact]
    public async Task A_node_that_has_just_begun_to_hang_does_not_collect_all_writers()
    {
        using AkkaKvClient client = Connect(Both);
        await client.GetAsync(Key);
        await client.GetAsync(Key);
        _ = client.PutAsync(Stuck, Value).AsTask();

        for (int writer = 0; writer < 7; writer++)
            (await client.PutAsync(Stuck, Value).AsTask().WaitAsync(Wait.Long)).Error.ShouldBeNull();
    }

    [Fact]
    public async Task A_read_is_hedged_if_its_node_responds_to_one_more_call_and_then_hangs()
    {
        var time = new ShortTime();
        using var client = new AkkaKvClient(Both, time, new Random(1));
        var read = client.GetAsync(Stuck).AsTask();
        time.Advance(TimeSpan.FromMilliseconds(1));
        await client.DiagnosticsOf(_store.Url).HealthAsync();

        await time.PassSilenceAsync();
        await time.PassSilenceAsync().WaitAsync(Wait.Long);

        (await read.WaitAsync(Wait.Long)).Error.ShouldBeNull();
    }

    [Fact]
    public async Task Reads_that_wait_in_the_client_are_not_hedged()
    {
        _other.Before = _store.Before;
        using AkkaKvClient client = Connect(Both with { ConnectionsPerEndpointMax = 1 });

        for (int read = 0; read < 100; read++)
            _ = client.GetAsync(Stuck).AsTask();
        await UntilRequestsAsync(1);

        _time.HedgeTimers.ShouldBe(4, "each node has one for its read in flight, and one for its queue");
    }

    [Fact]
    public async Task A_write_leaves_the_queue_of_a_node_that_hangs()
    {
        _other.Before = request => request.Method == "GET" ? FakeAnswer.Problem(400, "invalid-quorum", "not-attempted", false) : null;
        using AkkaKvClient client = Connect(Both with { ConnectionsPerEndpointMax = 1, AttemptsMax = 1 });

        // After its refusal the other node takes no turn of the first one.
        await client.GetAsync(Key);
        await client.GetAsync(Key);
        _ = client.PutAsync(Stuck, Value).AsTask();
        await client.GetAsync(Key);
        var queued = client.PutAsync(Key, Value).AsTask();

        _time.Advance(Both.HedgeAfter);

        (await queued.WaitAsync(Wait.Long)).Error.ShouldBeNull();
        (_other.KeyCount, client.Retries).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Concurrent_first_writes_share_one_probe_of_each_node()
    {
        _store.Before = _other.Before = _ => FakeAnswer.Hang;
        using AkkaKvClient client = Connect(Both);

        for (int write = 0; write < 50; write++)
            _ = client.PutAsync(Key, Value).AsTask();

        await Wait.UntilAsync("both are probed", () => !_store.Node.Requests.IsEmpty && !_other.Node.Requests.IsEmpty);
        (_store.Node.Requests.Count, _other.Node.Requests.Count).ShouldBe((1, 1));
    }

    [Fact]
    public async Task A_node_without_HTTP2_gets_a_probe_and_all_writes_by_HTTP1()
    {
        _store.Before = request => request.Method == "PRI" ? FakeAnswer.Abort : null;
        using AkkaKvClient client = Connect(OneSlot with { UseHttp2 = true });

        for (int write = 0; write < 20; write++)
        {
            (await client.PutAsync(Key, Value)).Error.ShouldBeNull();
            await UntilRequestsAsync(2);
        }

        _store.Node.Requests.ShouldContain(request => request.Method == "PRI");
        _store.Node.Requests.Count(request => request.Method == "PUT").ShouldBe(20);
    }

    [Fact]
    public async Task Calls_end_while_the_only_thread_of_the_callers_context_is_blocked()
    {
        using var client =
            new AkkaKvClient(Both with { ConnectionsPerEndpointMax = 1, AttemptsMax = 2 }, TimeProvider.System, new Random(1));
        SynchronizationContext? original = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedContext());
        Task calls = Task.WhenAll(
            client.GetAsync(Key).AsTask(),
            client.PutAsync(Key, Value).AsTask(),
            client.ReplaceAsync(Key, Value).AsTask(),
            client.DeleteAsync(Key).AsTask(),
            client.GetManyAsync([Key]).AsTask(),
            client.ListKeysAsync(new KeyQuery("b")).AsTask(),
            client.PollEventsAsync(new WatchQuery("b")).AsTask(),
            client.Ids.DecodeAsync(1).AsTask(),
            client.Admin.StatusAsync().AsTask(),
            client.Access.WhoAmIAsync().AsTask(),
            client.Diagnostics.HealthAsync().AsTask());
        SynchronizationContext.SetSynchronizationContext(original);

        (await Record.ExceptionAsync(() => calls.WaitAsync(Wait.Long))).ShouldBeNull();
    }

    private Task UntilRequestsAsync(int count) => Wait.UntilAsync("the requests arrive", () => _store.Node.Requests.Count >= count);

    private AkkaKvClient Connect(AkkaKvClientOptions options) => new(options, _time, new Random(1));

    private sealed class CountingTime : FakeTimeProvider
    {
        public int HedgeTimers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == new AkkaKvClientOptions().HedgeAfter)
                HedgeTimers++;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            // Its thread waits for the call, and so never runs this.
        }
    }
}
