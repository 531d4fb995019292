using System.Net;
using AkkaKv.Tests.Shared;
using Microsoft.AspNetCore.Builder;

namespace AkkaKv.AspNetCore.Tests.Access;

public sealed class BrowserTests
{
    private const string App = "https://app.example";

    [Theory]
    [InlineData("POST /cluster/abort", "127.0.0.1:1", "", 200)]
    [InlineData("POST /cluster/abort", "[::1]:1", "Origin: http://[::1]:1", 200)]
    [InlineData("POST /cluster/abort", "localhost:1", "Origin: http://localhost:2", 403)]
    [InlineData("POST /cluster/abort", "localhost", "Origin: null", 403)]
    [InlineData("POST /cluster/abort", "localhost", "Sec-Fetch-Site: same-site", 403)]
    [InlineData("POST /cluster/abort", "localhost", "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: document", 403)]
    [InlineData("POST /cluster/abort", "localhost", "Sec-Fetch-Site: cross-site|Origin: " + App, 200)]
    [InlineData("POST /cluster/abort", "localhost", "Sec-Fetch-Site: cross-site|Origin: " + App + ".evil.example", 403)]
    [InlineData("POST /cluster/abort", "localhost", "Sec-Fetch-Site: same-origin|Origin: https://proxy.example", 200)]
    [InlineData("POST /cluster/abort", "evil.example", "Origin: http://evil.example", 403)]
    [InlineData("DELETE /kv/b/k", "localhost", "Origin: https://evil.example", 403)]
    [InlineData("GET /kv/b/k", "127.0.0.1.evil.example", "", 403)]
    [InlineData("GET /kv/b/k", "KV.example:7001", "", 404)]
    [InlineData("GET /ids/snowflake", "localhost", "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: image", 403)]
    [InlineData("GET /cluster/ring", "localhost", "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: document", 200)]
    [InlineData("GET /alive", "balancer.example", "", 200)]
    public async Task Another_site_cannot_use_a_visitors_browser(string request, string host, string headers, int status)
    {
        using TestAccess test = await TestAccess.StartAsync(options =>
            options with { RequiresLogin = false, AllowedOrigins = [App], AllowedHosts = ["kv.example"] });
        await using TestServer server = await test.ServeAsync();
        string head = $"{request} HTTP/1.1|Host: {host}|Connection: close|{headers}||".Replace("|", "\r\n", StringComparison.Ordinal);
        (await server.RawAsync(head)).ShouldStartWith($"HTTP/1.1 {status}");
        test.Events.Any(entry => entry.IsRefusal).ShouldBe(status == 403);
    }

    [Fact]
    public async Task The_routes_of_a_program_refuse_other_sites_too()
    {
        await using TestServer server = await TestServer.StartProgramAsync(app => app.MapAkkaKv().AllowAnonymous());
        await (await server.SendAsync("POST", "/cluster/abort", null, ("Origin", App))).ProblemAsync(403, "forbidden");
        (await server.SendAsync("POST", "/cluster/abort", null, ("Host", "shop.example"))).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [InlineData(App, true)]
    [InlineData("https://evil.example", false)]
    public async Task Only_an_allowed_origin_passes_a_preflight(string origin, bool passes)
    {
        using TestAccess test = await TestAccess.StartAsync(options => options with { AllowedOrigins = [App] });
        await using TestServer server = await test.ServeAsync();
        using var response = await server.SendAsync("OPTIONS", "/kv/b/k", null, ("Origin", origin), ("Access-Control-Request-Method", "PUT"));
        response.Headers.Contains("Access-Control-Allow-Origin").ShouldBe(passes);
    }
}
