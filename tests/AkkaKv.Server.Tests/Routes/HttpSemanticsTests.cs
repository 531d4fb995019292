using System.Net;
using System.Text;
using AkkaKv.AspNetCore.Tests;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>The rules on which browsers, caches and generic HTTP clients rely.</summary>
[Collection(nameof(ServedNode))]
public sealed class HttpSemanticsTests(ServedNode served)
{
    [Fact]
    public async Task Every_read_is_revalidated_and_each_representation_has_its_own_ETag()
    {
        const string Key = "/kv/semantics/cached";
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        foreach (int status in new[] { 404, 200, 300 })
        {
            HttpResponseMessage read = await server.Http.GetAsync(Key);
            ((int)read.StatusCode, read.Header("Cache-Control")).ShouldBe((status, "no-cache"));
            await server.Http.PutAsync(Key, new StringContent("v"));
        }

        string multipart = (await server.Http.GetAsync(Key)).Header("ETag");
        server.Http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        HttpResponseMessage json = await SendAsync(HttpMethod.Get, "If-None-Match", multipart);
        HttpResponseMessage same = await SendAsync(HttpMethod.Get, "If-None-Match", json.Header("ETag"));

        json.StatusCode.ShouldBe(HttpStatusCode.MultipleChoices);
        (same.StatusCode, same.Header("Vary"), same.Header("Cache-Control")).ShouldBe((HttpStatusCode.NotModified, "Accept", "no-cache"));
        (await SendAsync(HttpMethod.Delete, "If-Match", json.Header("ETag"))).StatusCode.ShouldBe(HttpStatusCode.NoContent);

        Task<HttpResponseMessage> SendAsync(HttpMethod method, string header, string value) =>
            server.Http.SendAsync(new(method, Key) { Headers = { { header, value } } });
    }

    [Theory]
    [InlineData("/kv/semantics/matched")]
    [InlineData("/kv/strong:semantics/matched")]
    public async Task A_read_obeys_If_Match(string key)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        (await StatusAsync(HttpMethod.Get, "", "*")).ShouldBe(404);
        await server.Http.PutAsync($"{key}?merge=json", new StringContent("""{"a":1}""", Encoding.UTF8, "application/json"));
        string etag = (await server.Http.GetAsync(key)).Header("ETag");

        foreach ((string tags, int status) in new[] { (etag, 200), ("*", 200), ($"\"x\", {etag}", 200), ("\"x\"", 412), ($"W/{etag}", 412) })
        {
            (await StatusAsync(HttpMethod.Head, "", tags)).ShouldBe(status, tags);
            foreach (string query in new[] { "", "?path=/a", "?limit=1" })
                (await StatusAsync(HttpMethod.Get, query, tags)).ShouldBe(status, tags + query);
        }

        async Task<int> StatusAsync(HttpMethod method, string query, string tags) =>
            (int)(await server.Http.SendAsync(new(method, key + query) { Headers = { { "If-Match", tags } } })).StatusCode;
    }

    [Theory]
    [InlineData("/kv/semantics/patched")]
    [InlineData("/kv/strong:semantics/patched")]
    public async Task PATCH_takes_both_standard_formats(string key)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());

        await server.Http.PatchAsync(key, new StringContent("""{"a":1}""", Encoding.UTF8, "application/merge-patch+json"));
        await server.Http.PatchAsync(
            key, new StringContent("""[{"op":"add","path":"/b","value":2}]""", Encoding.UTF8, "application/json-patch+json"));

        (await server.Http.GetStringAsync(key)).ShouldBe("""{"a":1,"b":2}""");
    }

    [Fact]
    public async Task A_node_that_is_not_ready_lets_an_EventSource_connect_again()
    {
        var facade = served.Facade();
        await using RoutesServer server = await RoutesServer.StartAsync(facade);
        facade.Lifecycle.Close();
        (await server.Http.GetAsync("/watch/b")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        server.Http.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");

        HttpResponseMessage stream = await server.Http.GetAsync("/watch/b");

        (stream.StatusCode, stream.Content.Headers.ContentType!.MediaType).ShouldBe((HttpStatusCode.OK, "text/event-stream"));
        (await stream.Content.ReadAsStringAsync()).ShouldMatch(@"^retry: 1000\n: .+\n\z");
        (await server.Http.GetAsync("/watch/b?wait=0s")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
    }
}
