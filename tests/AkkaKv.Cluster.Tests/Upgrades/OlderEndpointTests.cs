using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Fakes;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>A node of the previous release has no routes for the worker numbers of clients.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class OlderEndpointTests : IDisposable
{
    private readonly FakeNode _older = new(static request => FakeAnswer.Json(request.Path == "/ready" ? 200 : 404, "{}"));

    public void Dispose() => _older.Dispose();

    [Fact]
    public async Task A_call_about_a_worker_number_finds_the_upgraded_node()
    {
        using var stopped = new ClosedPort();
        using var upgraded = new FakeNode(static _ => FakeAnswer.Json(200, """{"released":true}"""));
        using var client = AkkaKvClient.Connect(_older.Url, stopped.Url, upgraded.Url);

        await Processes.Wait.UntilAsync("a call has met the older node", async () =>
        {
            (await client.Ids.ReleaseWorkerAsync(Guid.NewGuid(), 0)).Value.Released.ShouldBeTrue();
            return _older.Requests.Any(request => request.Method == "POST");
        });
    }

    [Fact]
    public async Task Without_an_upgraded_node_the_error_says_what_to_do()
    {
        using var client = AkkaKvClient.Connect(_older.Url);

        KvError error = (await client.Ids.LeaseWorkerAsync(Guid.NewGuid(), 0)).Error.ShouldNotBeNull();

        (error.Code, error.Retryable).ShouldBe((KvErrorCode.IdsUnavailable, true));
        error.Detail.ShouldEndWith("Upgrade the nodes.");
    }
}
