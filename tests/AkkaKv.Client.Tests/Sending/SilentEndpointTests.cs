using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>An endpoint that takes connections and gives no answer, as a stopped process does, holds up no new call.</summary>
public sealed class SilentEndpointTests : IDisposable
{
    private static readonly EntryKey Key = EntryKey.FromText("default", "k");
    private static readonly PutRequest Value = new("v"u8.ToArray());

    private readonly FakeStore _store = new();
    private readonly FakeStore _silent = new();
    private readonly ShortTime _time = new();
    private readonly AkkaKvClient _client;

    public SilentEndpointTests()
    {
        _silent.Before = _ => FakeAnswer.Hang;
        _client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [_silent.Url, _store.Url] }, _time, new Random(7));
    }

    public void Dispose()
    {
        _client.Dispose();
        _store.Dispose();
        _silent.Dispose();
    }

    [Fact]
    public async Task The_first_read_of_a_client_turns_to_another_endpoint()
    {
        var get = _client.GetAsync(Key).AsTask();
        await PassSilenceAsync();

        (await get).Error.ShouldBeNull();
    }

    [Fact]
    public async Task The_first_write_of_a_client_is_sent_once_and_to_an_endpoint_that_answers()
    {
        var put = _client.PutAsync(Key, Value).AsTask();
        await PassSilenceAsync();

        (await put).Error.ShouldBeNull();
        _store.Texts("/kv/default/k").ShouldBe(["v"]);
        _silent.Node.Requests.ShouldAllBe(request => request.Path == "/ready");
    }

    [Fact]
    public async Task Later_calls_pass_it_over()
    {
        var first = _client.GetAsync(Key).AsTask();
        await PassSilenceAsync();
        await first;

        for (int call = 0; call < 10; call++)
        {
            (await _client.PutAsync(Key, Value)).Error.ShouldBeNull();
            (await _client.GetAsync(Key)).Error.ShouldBeNull();
        }

        _silent.Node.Requests.Count(request => request.Path != "/ready").ShouldBe(1);
    }

    [Fact]
    public async Task It_is_used_again_once_it_answers()
    {
        var first = _client.GetAsync(Key).AsTask();
        await PassSilenceAsync();
        await first;
        _silent.Before = _ => null;

        while (_silent.Node.Requests.Count(request => request.Path != "/ready") < 3)
            (await _client.GetAsync(Key)).Error.ShouldBeNull();

        _silent.Node.Requests.ShouldContain(request => request.Path == "/ready");
    }

    [Fact]
    public async Task When_every_endpoint_is_silent_a_write_was_not_attempted()
    {
        _store.Before = _ => FakeAnswer.Hang;

        var put = _client.PutAsync(Key, Value).AsTask();
        await PassSilenceAsync();
        while (!put.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        (await put).Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.NotAttempted);
        _store.Node.Requests.Concat(_silent.Node.Requests).ShouldAllBe(request => request.Path == "/ready");
    }

    // If time passed earlier, the other endpoint's response could cancel the first request before it is sent.
    private async Task PassSilenceAsync()
    {
        await Wait.UntilAsync("the silent endpoint has a request", () => !_silent.Node.Requests.IsEmpty);
        await _time.PassSilenceAsync();
    }
}
