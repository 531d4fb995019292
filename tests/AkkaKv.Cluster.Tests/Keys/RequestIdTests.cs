using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Keys;

/// <summary>A write with an id counts once, or is refused.</summary>
[Collection(nameof(SharedCluster))]
public sealed class RequestIdTests(ITestOutputHelper output, SharedCluster shared)
{
    private const string Increment = """[{"op":"increment","path":""}]""";

    [Theory]
    [InlineData("ids", Increment)]
    [InlineData("ids", $$""" {"operations":{{Increment}}}""")]
    [InlineData("db1", Increment)]
    [InlineData("strong:ids", Increment)]
    public Task An_update_with_an_Idempotency_Key_counts_once(string bucket, string body) => shared.RunAsync(output, async cluster =>
    {
        string path = KvHttp.PathOf(bucket, $"{Guid.NewGuid()}");
        foreach ((string id, string result) in ((string, string)[])[("order-\"1\"", "[1]"), (RequestId.New(), "[2]")])
        {
            foreach (NodeProcess node in cluster.Nodes)
                (await SendAsync(node, HttpMethod.Post, path, id, body)).ShouldBe((200, result));
        }

        (await SendAsync(cluster.Nodes[0], HttpMethod.Post, path, "@1700000000000-a", body)).Body.ShouldContain("cannot tell whether it has run");
        (await cluster.Nodes[0].Http.GetAsync(path)).Texts.ShouldBe(["""{"$counter":2}"""]);
    });

    [Theory]
    [InlineData("PUT", "ids", "\"v\"", "remembers only the ids of updates")]
    [InlineData("DELETE", "ids", null, "remembers only the ids of updates")]
    [InlineData("POST", "ids", $$"""{"id":"other","operations":{{Increment}}}""", "different ids")]
    [InlineData("POST", "strong:ids", $$"""{"id":"other","operations":{{Increment}}}""", "different ids")]
    [InlineData("POST", "ids", "[],\"id\":\"other\"", "must be JSON")]
    public Task An_id_that_could_not_count_is_refused(string method, string bucket, string? body, string cause) => shared.RunAsync(output, async cluster =>
    {
        string path = KvHttp.PathOf(bucket, $"{Guid.NewGuid()}");

        (int status, string problem) = await SendAsync(cluster.Nodes[0], new HttpMethod(method), path, "1", body);

        status.ShouldBe(400);
        problem.ShouldContain(cause);
        (await cluster.Nodes[0].Http.GetAsync(path)).Status.ShouldBe(404);
    });

    private static async Task<(int Status, string Body)> SendAsync(NodeProcess node, HttpMethod method, string path, string id, string? body)
    {
        using HttpClient http = KvHttp.NewClient();
        using var request = new HttpRequestMessage(method, new Uri(node.Url, path));
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("Idempotency-Key", id);
        using HttpResponseMessage response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
