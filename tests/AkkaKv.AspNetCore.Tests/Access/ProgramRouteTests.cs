using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.AspNetCore.Tests.Access;

/// <summary>A program with MapAkkaKv and without logins. A header of the test gives a request its source address.</summary>
public sealed class ProgramRouteTests
{
    private const string Source = "Test-Source";

    private static readonly (string, string)[] Stranger = [(Source, "10.0.0.9"), ("Host", "shop.example")];

    [Theory]
    [InlineData("Host", "evil.example")]
    [InlineData(Source, "10.0.0.9")]
    [InlineData("X-Forwarded-For", "10.0.0.9")]
    [InlineData("X-Original-For", "10.0.0.9:4711")]
    [InlineData("Forwarded", "for=10.0.0.9")]
    public async Task The_routes_are_closed_to_other_machines_and_names(string header, string value)
    {
        await using TestServer program = await StartAsync(app => app.MapAkkaKv());

        foreach (string[] request in new[] { "GET /kv/b/k", "DELETE /kv/b/k", "POST /batch/get", "GET /ids/snowflake", "POST /cluster/abort" }
            .Select(text => text.Split(' ')))
            await (await program.SendAsync(request[0], request[1], null, (header, value))).ProblemAsync(403, "forbidden");

        program.Node.LastKey.ShouldBeNull();
        (await program.GetAsync("/kv/b/k")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        using HttpResponseMessage probe = await program.GetAsync("/ready", (header, value)), local = await program.GetAsync("/ready");
        probe.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await probe.Content.ReadAsStringAsync()).ShouldNotBe(await local.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_dual_stack_socket_serves_loopback()
    {
        await using TestServer program = await StartAsync(app => app.MapAkkaKv());
        (await program.GetAsync("/kv/b/k", (Source, "::ffff:127.0.0.1"))).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_policy_or_AllowAnonymous_opens_only_its_own_routes()
    {
        await using TestServer program = await StartAsync(app =>
        {
            app.MapAkkaKv("/open").AllowAnonymous();
            app.MapAkkaKv("/policy").RequireAuthorization(policy => policy.RequireAssertion(_ => true));
            app.MapAkkaKv("/closed");
        });

        (await program.GetAsync("/open/kv/b/k", Stranger)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await program.GetAsync("/policy/kv/b/k", Stranger)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await program.GetAsync("/closed/kv/b/k", Stranger)).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Theory]
    [InlineData(true, HttpStatusCode.NotFound)]
    [InlineData(false, HttpStatusCode.Forbidden)]
    public async Task A_user_of_the_program_is_served_only_under_a_policy(bool hasFallback, HttpStatusCode status)
    {
        AuthorizationPolicy? fallback = hasFallback ? new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build() : null;
        await using TestServer program = await StartAsync(app => app.MapAkkaKv(), fallback);
        (await program.GetAsync("/kv/b/k", Stranger)).StatusCode.ShouldBe(status);
    }

    private static Task<TestServer> StartAsync(Action<WebApplication> map, AuthorizationPolicy? fallback = null) => TestServer.StartProgramAsync(
        app =>
        {
            app.Use((context, next) =>
            {
                if (IPAddress.TryParse(context.Request.Headers[Source], out IPAddress? source))
                    context.Connection.RemoteIpAddress = source;
                context.User = new ClaimsPrincipal(new ClaimsIdentity("test"));
                return next(context);
            });
            app.UseAuthorization();
            map(app);
        },
        configure: services => services.AddAuthorization(options => options.FallbackPolicy = fallback));
}
