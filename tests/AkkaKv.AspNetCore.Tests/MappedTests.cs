using System.Net;
using System.Security.Claims;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using AkkaKv.Api;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AkkaKv.AspNetCore.Tests;

/// <summary>The endpoints in a program with a web server and endpoints of its own.</summary>
public class MappedTests
{
    [Theory]
    [InlineData("/kv/b/a%2Fb", "b", "612F62")]
    [InlineData("/kv/b?key=..", "b", "2E2E")]
    [InlineData("/kv/b/%2E%2E%2F%2E%2E%2Fetc", "b", "2E2E2F2E2E2F657463")]
    [InlineData("/kv/b/%FF%01x?timeout=1s", "b", "FF0178")]
    [InlineData("/kv/b/?key=%2F", "b", "2F")]
    [InlineData("/kv/b?key=k", "b", "6B")]
    [InlineData("/kv/b/k/placement", "b", "6B")]
    public async Task A_key_may_have_any_bytes_behind_any_prefix(string target, string bucket, string name)
    {
        foreach (string prefix in new[] { "", "/akkakv", "/api/v1/store" })
        {
            await using var program = await TestServer.StartProgramAsync(app => app.MapAkkaKv(prefix));

            await program.RawAsync($"GET {prefix}{target} HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

            EntryKey key = program.Node.LastKey.ShouldNotBeNull($"{prefix}{target} reaches the node");
            key.Bucket.ShouldBe(bucket);
            Convert.ToHexString(key.Name.Span).ShouldBe(name);
        }
    }

    [Theory]
    [InlineData("/kv/../akkakv/kv/b/k")]
    [InlineData("/x/../akkakv/kv/b/k")]
    [InlineData("/x/kv/../../akkakv/kv/b/k")]
    [InlineData("/akkakv/KV/b/k")]
    [InlineData("/akkakv/kv")]
    [InlineData("/akkakv/./kv/b/k")]
    [InlineData("/akkakv/kv/b/..")]
    [InlineData("/akkakv/kv/b/%2E")]
    public async Task A_target_that_routing_has_read_in_another_way_reaches_no_key(string target)
    {
        await using var program = await TestServer.StartProgramAsync(app => app.MapAkkaKv("/akkakv"));

        string answer = await program.RawAsync($"GET {target} HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

        answer.ShouldStartWith("HTTP/1.1 404");
        program.Node.LastKey.ShouldBeNull();
    }

    [Fact]
    public async Task A_path_that_middleware_has_rewritten_reaches_no_key()
    {
        await using var program = await TestServer.StartProgramAsync(app =>
        {
            app.Use((context, next) =>
            {
                context.Request.Path = "/kv/own/k";
                return next(context);
            });
            app.UseRouting();
            app.MapAkkaKv();
        });

        await (await program.GetAsync("/kv/other/k")).ProblemAsync(404, "unknown-route");
        program.Node.LastKey.ShouldBeNull();
    }

    [Fact]
    public async Task A_group_with_a_parameter_and_a_path_base_may_be_before_the_prefix()
    {
        await using var program = await TestServer.StartProgramAsync(app =>
        {
            app.UsePathBase("/base");
            app.UseRouting();
            app.MapGroup("/tenants/{tenant}").MapAkkaKv("/kv store");
        });

        (await program.PutAsync("/base/tenants/7/kv%20store/kv/b/k%2F", "v")).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await program.GetAsync("/tenants/8/kv%20store/kv/b/k%2F")).StatusCode.ShouldBe(HttpStatusCode.OK);
        Convert.ToHexString(program.Node.LastKey!.Name.Span).ShouldBe("6B2F");
    }

    [Fact]
    public async Task Values_are_written_read_and_deleted_as_on_the_server()
    {
        await using var program = await TestServer.StartProgramAsync(app => app.MapAkkaKv("/akkakv"));

        var put = await program.PutAsync("/akkakv/kv/b/k", "hello", ("Content-Type", "text/plain"));
        put.StatusCode.ShouldBe(HttpStatusCode.NoContent);
        var got = await program.GetAsync("/akkakv/kv/b/k");
        (await got.Content.ReadAsStringAsync()).ShouldBe("hello");
        got.Content.Headers.ContentType!.MediaType.ShouldBe("text/plain");
        string seen = got.Header("X-AkkaKv-Context");
        var deleted = await program.SendAsync("DELETE", "/akkakv/kv/b/k", null, ("X-AkkaKv-Context", seen));
        deleted.StatusCode.ShouldBe(HttpStatusCode.NoContent);
        await (await program.GetAsync("/akkakv/kv/b/k")).ProblemAsync(404, "not-found");
        await (await program.SendAsync("OPTIONS", "/akkakv/kv/b/k", null)).ProblemAsync(405, "method-not-allowed");
        await (await program.GetAsync("/akkakv/kv/b/k?tiemout=1s")).ProblemAsync(400, "invalid-query");
    }

    [Fact]
    public async Task Refusals_are_problems()
    {
        var node = new FakeAkkaKv { Limits = new KvLimits(KeyBytesMax: 64, ValueBytesMax: 10) { RequestsInFlightMax = 1 } };
        await using var program = await TestServer.StartProgramAsync(app => app.MapAkkaKv(), node);

        await (await program.PutAsync("/kv/b/k", "12345678901")).ProblemAsync(413, "value-too-large");
        await program.UntilPlacesAreFreeAsync();
        node.Error = NodeErrors.Stopped("node-1", KvOutcome.NotAttempted);
        await (await program.GetAsync("/kv/b/k")).ProblemAsync(503, "not-ready");
        await program.UntilPlacesAreFreeAsync();
        node.Error = null;
        var (inside, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        node.Before = _ =>
        {
            inside.TrySetResult();
            return release.Task;
        };
        var held = program.GetAsync("/kv/b/k");
        await inside.Task;
        await (await program.GetAsync("/kv/b/k")).ProblemAsync(429, "busy");
        release.SetResult();
        (await held).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Members_are_changed_through_the_program()
    {
        var node = new FakeAkkaKv
        {
            Plan = new ChangePlanInfo(7, [], 0, 0, [], [], [], []),
        };
        await using var program = await TestServer.StartProgramAsync(app => app.MapAkkaKv("/akkakv"), node);

        (await OrderAsync("POST", "changes", """{"kind":"leave","node":"node-2"}""")).ShouldBe("stage leave node-2");
        (await OrderAsync("DELETE", "changes", """{"node":"node-2"}""")).ShouldBe("unstage node-2");
        (await OrderAsync("POST", "commit", """{"epoch":7}""")).ShouldBe("commit 7");
        (await OrderAsync("POST", "abort", """{"dead":["node-3"]}""")).ShouldBe("abort node-3");
        (await ReadAsync("changes")).GetProperty("epoch").GetInt64().ShouldBe(7);
        (await ReadAsync("plan")).GetProperty("epoch").GetInt64().ShouldBe(7);
        (await ReadAsync("ring")).GetProperty("partitions").GetInt32().ShouldBe(2);
        var join = await program.SendAsync("POST", "/akkakv/cluster/join", Text(
            """
            {"cluster":"shop","member":{"name":"node-4","endpoint":"h:1","http":"","zone":"","storeId":"1"},
             "protocolMin":1,"protocolMax":2,"secretFingerprint":"0123456789abcdef"}
            """));
        (await BodyAsync(join)).GetProperty("state").GetString().ShouldBe("staged");

        async Task<string?> OrderAsync(string method, string path, string body) =>
            (await BodyAsync(await program.SendAsync(method, $"/akkakv/cluster/{path}", Text(body)))).GetProperty("detail").GetString();

        async Task<JsonElement> ReadAsync(string path) => await BodyAsync(await program.GetAsync($"/akkakv/cluster/{path}"));
    }

    [Fact]
    public async Task Ids_and_probes_answer_behind_the_prefix_and_the_program_keeps_its_own_pages()
    {
        await using var program = await TestServer.StartProgramAsync(app =>
        {
            app.MapGet("/", () => "the program");
            app.MapAkkaKv();
            app.MapAkkaKv("/akkakv");
        });

        (await program.Client.GetStringAsync("/")).ShouldBe("the program");
        (await program.Client.GetStringAsync("/akkakv")).ShouldContain($"{program.Url.GetLeftPart(UriPartial.Authority)}/akkakv/kv/demo");
        (await program.GetAsync("/akkakv/ready")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await program.GetAsync("/akkakv/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await program.GetAsync("/akkakv/ids/snowflake?count=2")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await program.GetAsync("/akkakv/cluster/members")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await program.GetAsync("/akkakv/unknown")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task RequireAuthorization_refuses_every_endpoint_to_a_stranger()
    {
        await using var program = await TestServer.StartProgramAsync(
            app =>
            {
                app.UseAuthentication();
                app.UseAuthorization();
                app.MapAkkaKv("/akkakv").RequireAuthorization();
            },
            configure: services => services.AddAuthorization().AddAuthentication("token")
                .AddScheme<AuthenticationSchemeOptions, TokenHandler>("token", null));

        string[] paths =
            ["kv/b/k", "kv/b/%2E%2E", "kv/b/k/placement", "cluster/changes", "cluster/plan", "cluster/report", "cluster/ring", "ids/snowflake", "ready", ""];
        foreach (string path in paths)
            (await program.GetAsync($"/akkakv/{path}")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized, path);
        foreach (string path in new[] { "cluster/changes", "cluster/commit", "cluster/abort", "cluster/join", "cluster/repair" })
            (await program.SendAsync("POST", $"/akkakv/{path}", Text("{}"))).StatusCode.ShouldBe(HttpStatusCode.Unauthorized, path);
        program.Node.LastKey.ShouldBeNull();
        (await program.GetAsync("/akkakv/kv/b/k", ("Authorization", "me"))).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        program.Node.LastKey.ShouldNotBeNull();
    }

    [Fact]
    public async Task Every_endpoint_of_the_group_gets_the_programs_conventions()
    {
        await using var program = await TestServer.StartProgramAsync(app =>
        {
            app.MapAkkaKv("/akkakv").WithMetadata("mine");
            ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).ShouldAllBe(
                endpoint => endpoint.Metadata.GetMetadata<string>() == "mine");
        });
    }

    [Fact]
    public void A_program_without_a_node_gets_an_error_that_says_what_is_missing()
    {
        WebApplication app = WebApplication.CreateSlimBuilder().Build();

        Should.Throw<InvalidOperationException>(() => app.MapAkkaKv()).Message.ShouldContain("AddAkkaKv");
    }

    private static StringContent Text(string json) => new(json, Encoding.UTF8, "application/json");

    private static async Task<JsonElement> BodyAsync(HttpResponseMessage answer)
    {
        answer.StatusCode.ShouldBe(HttpStatusCode.OK);
        return JsonElement.Parse(await answer.Content.ReadAsStringAsync());
    }

    private sealed class TokenHandler(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            Request.Headers.Authorization.Count == 0
                ? AuthenticateResult.NoResult()
                : AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(new ClaimsIdentity("token")), "token")));
    }
}
