using System.Net;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Fakes;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>Two nodes and one partition, which the second node owns at first.</summary>
public sealed class RingDiscoveryTests : IDisposable
{
    private const string Route = "/cluster/routing";

    private static readonly EntryKey Key = EntryKey.FromText("b", "k");

    private readonly FakeStore _first = new();
    private readonly FakeStore _second = new();
    private readonly FakeTimeProvider _time = new();
    private int[][] _owners = [[1]];
    private string _secondUrl;
    private string _secondCluster = "c1";

    public RingDiscoveryTests()
    {
        _secondUrl = _second.Url.AbsoluteUri;
        _first.Before = request => Routing(request, "first", "c1");
        _second.Before = request => Routing(request, "second", _secondCluster);
    }

    private AkkaKvClientOptions Both => new() { Endpoints = [_first.Url, _second.Url] };

    private AkkaKvClientOptions Discovering => new() { Endpoints = [_first.Url], DiscoverMembers = true };

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
    }

    [Fact]
    public async Task Calls_follow_the_owner_even_if_its_reported_URL_is_unreachable()
    {
        _secondUrl = "http://192.0.2.1:7001";
        using AkkaKvClient client = Connect(Both);
        await UntilAllCallsReachAsync(client, _second);

        _owners = [[0]];

        await UntilAllCallsReachAsync(client, _first);
    }

    [Fact]
    public async Task A_discovered_owner_is_used_until_another_cluster_has_its_address()
    {
        using AkkaKvClient client = Connect(Discovering);
        await UntilAllCallsReachAsync(client, _second);

        _secondCluster = "c2";

        await RefreshTwiceAsync(client);
        (await CallsReachingAsync(client, _second)).ShouldBe(0);
    }

    [Fact]
    public async Task Another_node_takes_the_calls_of_an_owner_that_is_not_ready()
    {
        using AkkaKvClient client = Connect(Both);
        await UntilAllCallsReachAsync(client, _second);

        _second.Before = _ => FakeAnswer.Problem(503, "not-ready", "not-attempted", retryable: true);

        (await CallsReachingAsync(client, _first)).ShouldBe(30);
    }

    [Theory]
    [InlineData("discovery is off")]
    [InlineData("a token without TLS")]
    [InlineData("the loopback address of another machine")]
    [InlineData("a URL with a user")]
    public async Task An_unlisted_member_is_not_contacted(string reason)
    {
        _secondUrl = reason == "a URL with a user" ? $"http://user@{_second.Url.Authority}" : _secondUrl;
        using AkkaKvClient client = Connect(reason switch
        {
            "discovery is off" => new() { Endpoints = [_first.Url, _first.Url] },
            "a token without TLS" => Discovering with { Security = new() { Credentials = Credentials.FromToken("secret") } },
            "a URL with a user" => Discovering,
            _ => Discovering with
            {
                Endpoints = [new($"http://remote:{_first.Url.Port}")],
                Resolve = name => new IPEndPoint(IPAddress.Loopback, name.Port)
            },
        });

        await RefreshTwiceAsync(client);

        _second.Node.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_client_with_TLS_does_not_contact_a_member_without_it()
    {
        using var authority = new TestAuthority();
        using var secure = new FakeStore(authority.Node) { Before = _first.Before };
        using AkkaKvClient client =
            Connect(Discovering with { Endpoints = [secure.Url], Security = new() { AuthorityFile = authority.Files.AuthorityPath } });

        await RefreshTwiceAsync(client, secure);

        _second.Node.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("[]")]
    [InlineData("[[2]]")]
    [InlineData("[[1],[1],[1]]")]
    public async Task Without_a_valid_ring_the_endpoints_take_turns(string? owners)
    {
        if (owners is null)
            _first.Before = _second.Before = request => request.Path == Route ? new FakeAnswer(404, []) : null;
        else
            _owners = JsonSerializer.Deserialize<int[][]>(owners)!;
        using AkkaKvClient client = Connect(Both);

        await RefreshTwiceAsync(client);

        (await CallsReachingAsync(client, _first)).ShouldBe(15);
    }

    private static async Task<int> CallsReachingAsync(AkkaKvClient client, FakeStore store)
    {
        int before = Calls();
        for (int round = 0; round < 10; round++)
        {
            (await client.GetAsync(Key)).Error.ShouldBeNull();
            (await client.PutAsync(Key, new PutRequest("v"u8.ToArray()) { LastWriteWins = true })).Error.ShouldBeNull();
            (await client.DeleteAsync(Key)).Error.ShouldBeNull();
        }

        return Calls() - before;

        int Calls() => store.Node.Requests.Count(static request => request.Path == "/kv/b/k");
    }

    private Task UntilAllCallsReachAsync(AkkaKvClient client, FakeStore store) => Wait.UntilAsync("all calls reach the owner", async () =>
    {
        _time.Advance(Both.RingRefresh);
        return await CallsReachingAsync(client, store) == 30;
    });

    // Refreshes do not overlap, and each sends at most three requests to a node.
    private Task RefreshTwiceAsync(AkkaKvClient client, FakeStore? source = null)
    {
        source ??= _first;
        source.Node.Requests.Clear();
        return Wait.UntilAsync("two refreshes have ended", async () =>
        {
            _time.Advance(Both.RingRefresh);
            await CallsReachingAsync(client, source);
            return source.Node.Requests.Count(static request => request.Path == Route) > 6;
        });
    }

    private AkkaKvClient Connect(AkkaKvClientOptions options)
    {
        var never = TimeSpan.FromDays(1);
        return new(options with { Deadline = never, AttemptTimeout = never, ConnectTimeout = never }, _time, new Random(1));
    }

    private FakeAnswer? Routing(FakeRequest request, string node, string cluster)
    {
        var members = new[] { new { name = "first", url = _first.Url.AbsoluteUri }, new { name = "second", url = _secondUrl } };
        return request.Path == Route
            ? FakeAnswer.Json(
                200, JsonSerializer.Serialize(new { members, owners = _owners }), ("X-AkkaKv-Node", node), ("X-AkkaKv-Cluster", cluster))
            : null;
    }
}
