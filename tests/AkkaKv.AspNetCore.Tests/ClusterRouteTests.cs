using System.Net;
using System.Text.Json;
using AkkaKv.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AkkaKv.AspNetCore.Tests;

public class ClusterRouteTests
{
    private const int OperatorRequestsMax = 64;

    [Fact]
    public async Task Operators_requests_have_a_limit_of_their_own_and_do_not_keep_clients_out()
    {
        await using var server = await TestServer.StartAsync(
            options => options with { MapOperatorRoutes = routes => routes.MapGet("/metrics", context => context.Response.WriteAsync("figures")) });
        (await server.PutAsync("/kv/b/k", "value")).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        var (allInside, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        int inside = 0;
        server.Node.BeforeReport = () =>
        {
            if (Interlocked.Increment(ref inside) == OperatorRequestsMax)
                allInside.SetResult();
            return release.Task;
        };
        Task<HttpResponseMessage>[] held = [.. Enumerable.Range(0, OperatorRequestsMax).Select(_ => server.GetAsync("/cluster/report"))];
        await allInside.Task;

        foreach (string path in new[] { "/cluster/report", "/cluster/ring", "/metrics" })
            await (await server.GetAsync(path)).ProblemAsync(429, "busy");
        server.Node.ShedRequests.ShouldBe(3);
        foreach (string path in new[] { "/kv/b/k", "/ids/snowflake?count=1", "/alive", "/ready" })
            (await server.GetAsync(path)).StatusCode.ShouldBe(HttpStatusCode.OK, path);

        release.SetResult();
        foreach (HttpResponseMessage report in await Task.WhenAll(held))
            report.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await server.GetAsync("/metrics")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Members_ring_and_placement_are_json_in_camel_case()
    {
        await using var server = await TestServer.StartAsync();
        var member = (await JsonAsync(server, "/cluster/members")).GetProperty("members")[0];
        member.GetProperty("name").GetString().ShouldBe("node-1");
        member.GetProperty("httpEndpoint").GetString().ShouldBe("http://127.0.0.1:7001");
        member.GetProperty("reachable").GetBoolean().ShouldBeTrue();
        var ring = await JsonAsync(server, "/cluster/ring");
        ring.GetProperty("partitions").GetInt32().ShouldBe(2);
        ring.GetProperty("owners")[1][0].GetString().ShouldBe("node-1");
        var placement = await JsonAsync(server, "/kv/b/a%2Fb/placement?n=1");
        placement.GetProperty("key").GetString().ShouldBe("a/b");
        placement.GetProperty("hash").GetString().ShouldBe("0xfedcba9876543210");
        placement.GetProperty("owners")[0].GetProperty("name").GetString().ShouldBe("node-1");
        (await JsonAsync(server, "/kv/b//placement?key=%00")).GetProperty("keyBase64").GetString().ShouldBe("AA==");
    }

    [Fact]
    public async Task Ready_says_why_not()
    {
        await using var server = await TestServer.StartAsync();
        (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await JsonAsync(server, "/ready")).GetProperty("ready").GetBoolean().ShouldBeTrue();
        server.Node.Health = new NodeHealth("node-1", Ready: false, ["The disk failed."], new Dictionary<string, string>())
        {
            Warnings = ["The clock is wrong."],
        };
        var answer = await server.GetAsync("/ready");
        answer.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        JsonElement body = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        body.GetProperty("reasons")[0].GetString().ShouldBe("The disk failed.");
        body.GetProperty("warnings")[0].GetString().ShouldBe("The clock is wrong.");
    }

    [Fact]
    public async Task The_root_says_what_to_try()
    {
        await using var server = await TestServer.StartAsync();
        (await (await server.GetAsync("/")).Content.ReadAsStringAsync()).ShouldContain($"{server.Url}kv/demo/greeting");
        var json = await server.GetAsync("/", ("Accept", "application/json"));
        JsonElement.Parse(await json.Content.ReadAsStringAsync()).GetProperty("product").GetString().ShouldBe("AkkaKv");
        (await server.SendAsync("HEAD", "/", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private static async Task<JsonElement> JsonAsync(TestServer server, string path)
    {
        var answer = await server.GetAsync(path);
        answer.StatusCode.ShouldBe(HttpStatusCode.OK);
        answer.Content.Headers.ContentType!.MediaType.ShouldBe("application/json");
        return JsonElement.Parse(await answer.Content.ReadAsStringAsync());
    }
}
