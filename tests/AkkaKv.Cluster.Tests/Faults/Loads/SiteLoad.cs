using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Versions;

namespace AkkaKv.Cluster.Tests.Faults.Loads;

/// <summary>One client for each node, which repeats no request: local puts, gets and increments, and ids.</summary>
internal sealed class SiteLoad : IAsyncDisposable
{
    private const string Local = "?r=local&w=local";

    private readonly HttpClient _http = KvHttp.NewClient();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _failures = new(), _keys = new(), _orderedKeys = new(), _ids = new();
    private readonly Task[] _clients;
    private readonly string _bucket;
    private int _increments;

    /// <param name="ordering">Those of the nodes whose clients also make ordered and strong writes.</param>
    public SiteLoad(string bucket, IEnumerable<NodeProcess> nodes, IEnumerable<NodeProcess> ordering)
    {
        _bucket = bucket;
        _clients = [.. nodes.Select(node => RunAsync(node, ordering.Contains(node)))];
    }

    public int Rounds => _keys.Count;

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        _failures.Take(10).ShouldBeEmpty($"{_failures.Count} requests failed in {Rounds} rounds");
        _ids.Distinct().Count().ShouldBe(Rounds);
    }

    /// <summary>Requires each acknowledged write in the datacenter of each of these nodes, and an exact counter.</summary>
    public async Task CheckAsync(params NodeProcess[] readers)
    {
        foreach (NodeProcess node in readers)
        {
            await Settling.ForEachAsync(_keys.Concat(_orderedKeys), key => Wait.UntilAsync($"{node.Name} has {key}", async () =>
                await node.Http.GetAsync($"/kv/{_bucket}/{key}{Local}") is { Status: 200 } found && found.Text == key));
            await Wait.UntilAsync($"{node.Name} counts {_increments}", async () =>
                (await node.Http.GetAsync($"/kv/{_bucket}/counter{Local}")).Text == $$"""{"$counter":{{_increments}}}""");
        }

        await Settling.ForEachAsync(_orderedKeys, async key => (await readers[^1].Http.GetAsync($"/kv/strong:{_bucket}/{key}")).Text.ShouldBe(key));
    }

    public override string ToString() => $"{Rounds} rounds of a put, a get, an increment and an id; {_orderedKeys.Count} ordered and as many strong writes";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        _stop.Dispose();
        _http.Dispose();
    }

    private async Task RunAsync(NodeProcess node, bool orders)
    {
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        string root = node.Url.ToString().TrimEnd('/');
        for (int round = 0; !_stop.IsCancellationRequested; round++, await ticks.WaitForNextTickAsync())
        {
            string key = $"{node.Name}-{round}", url = $"{root}/kv/{_bucket}/{key}{Local}";
            if (await SendAsync(new(HttpMethod.Put, url) { Content = new StringContent(key) }) is not null)
                _keys.Enqueue(key);
            if (await SendAsync(new(HttpMethod.Get, url)) is { } read && read.Text != key)
                _failures.Enqueue($"{url} returned {read.Text}");
            var increment = JsonContent.Create(new[] { new { op = "increment", path = "" } });
            if (await SendAsync(new(HttpMethod.Post, $"{root}/kv/{_bucket}/counter{Local}") { Content = increment }) is not null)
                Interlocked.Increment(ref _increments);
            if (await SendAsync(new(HttpMethod.Get, $"{root}/ids/snowflake") { Headers = { { "Accept", "application/json" } } }) is { } ids)
                _ids.Enqueue(JsonElement.Parse(ids.Text).GetProperty("ids")[0].ToString());
            if (orders)
                await OrderAsync(root, $"ordered-{key}");
        }
    }

    private async Task OrderAsync(string root, string key)
    {
        var create = new HttpRequestMessage(HttpMethod.Put, $"{root}/kv/{_bucket}/{key}") { Content = new StringContent(key) };
        create.Headers.TryAddWithoutValidation("If-None-Match", "*");
        if (await SendAsync(create) is { Tag: var tag } && tag?.Contains($"{OrderBallot.Writer:x16}", StringComparison.Ordinal) is not true)
            _failures.Enqueue($"{key} was written without an order: {tag}");
        if (await SendAsync(new(HttpMethod.Put, $"{root}/kv/strong:{_bucket}/{key}") { Content = new StringContent(key) }) is not null)
            _orderedKeys.Enqueue(key);
    }

    /// <returns>Null after a failure.</returns>
    private async Task<(string Text, string? Tag)?> SendAsync(HttpRequestMessage request)
    {
        using (request)
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            string text = await response.Content.ReadAsStringAsync();
            if (response.IsSuccessStatusCode)
                return (text, response.Headers.ETag?.Tag);
            _failures.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {request.Method} {request.RequestUri}: {text}");
            return null;
        }
    }
}
