using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Tests.Shared;

namespace AkkaKv.AspNetCore.Tests.Access;

public sealed class AuthorizationTests
{
    [Theory]
    [InlineData("GET /kv/b/#", "%65u-1", "us-1")]
    [InlineData("GET /kv/#/eu-1", "b", "c")]
    [InlineData("DELETE /kv/b/?key=#", "eu-1", "us-1")]
    [InlineData("GET /kv/b/#/placement", "eu-1", "us-1")]
    [InlineData("GET /keys/b#", "?prefix=eu-", "?prefix=eu")]
    [InlineData("GET /keys/b/count#", "?prefix=eu-", "")]
    [InlineData("GET /watch#?prefix=eu-", "/b", "")]
    [InlineData("GET /cluster/keys#", "?bucket=whole", "?bucket=b")]
    [InlineData("POST /batch/get [{'bucket':'b','key':'eu-1'},{'bucket':'b','key':'#'}]", "eu-2", "us-1")]
    [InlineData("POST /batch/delete [{'bucket':'b','key':'eu-1'},{'bucket':'b','key':'#'}]", "eu-2", "us-1")]
    [InlineData("POST /batch/put [{'bucket':'b','key':'eu-1','value':''},{'bucket':'b','key':'#','value':''}]", "eu-2", "us-1")]
    [InlineData("POST /batch/put [{'bucket':'inbox','key':'k','value':'[]','contentType':'#'}]", "text/plain", ContentTypes.Update)]
    [InlineData("POST /strong {'bucket':'strong:b','steps':[{'op':'get','key':'eu-{t}'},{'op':'get','key':'#{t}'}]}", "eu-2", "us-")]
    [InlineData("POST /strong {'bucket':'strong:b','steps':[{'op':'#','key':'eu-{t}'}]}", "get", "keys")]
    [InlineData("POST /strong {'bucket':'strong:b','steps':[{'op':'#','key':'eu-1'}]}", "inspect", "delete")]
    [InlineData("POST /strong {'bucket':'strong:b','steps':[{'op':'get','key':'eu-1'},{'op':'get','key':'eu-1','bucket':'strong:#'}]}", "b", "c")]
    public async Task A_request_reaches_no_key_outside_of_its_grants(string request, string inside, string outside)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await test.SetUserAsync("ann", "read,write,delete@b/eu-", "read,write@strong:b/eu-", "read@whole", "write@inbox");
        await using TestServer server = await test.ServeAsync();
        await (await server.SendAsAsync("ann", request.Replace("#", outside, StringComparison.Ordinal))).ProblemAsync(403, "forbidden");
        server.Node.LastKey.ShouldBeNull();

        // The fake node has no strong buckets.
        ((int)(await server.SendAsAsync("ann", request.Replace("#", inside, StringComparison.Ordinal))).StatusCode).ShouldBeOneOf(200, 204, 404, 503);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_client_reaches_the_bucket_of_the_users(bool requiresLogin)
    {
        using TestAccess test = await TestAccess.StartAsync(options => options with { RequiresLogin = requiresLogin });
        await using TestServer server = await test.ServeAsync();
        string[] requests =
        [
            "GET /kv/strong:_akkakv/access", "PUT /kv/strong%3A%5Fakkakv/access {}", "GET /keys/strong:_akkakv",
            "POST /batch/delete [{'bucket':'strong:_akkakv','key':'access'}]",
            "POST /strong {'bucket':'strong:_akkakv','steps':[{'op':'get','key':'access'}]}",
            "POST /strong {'bucket':'strong:b','steps':[{'op':'get','key':'access','bucket':'strong:_akkakv'}]}",
        ];
        foreach (string request in requests)
            await (await server.SendAsAsync("admin", request)).ProblemAsync(403, "forbidden");
        (await server.SendAsAsync("admin", "POST /security {'action':'set-user','name':'eve'}")).IsSuccessStatusCode.ShouldBe(requiresLogin);
    }

    [Fact]
    public async Task A_request_before_the_start_of_an_embedded_node_does_not_turn_off_logins()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await TestServer.StartProgramAsync(app => app.MapAkkaKv(), new FakeAkkaKv { Facts = null });
        await (await server.GetAsync("/kv/b/k")).ProblemAsync(503, "not-ready");
        server.Node.Access = test.Access;
        await (await server.GetAsync("/kv/b/k")).ProblemAsync(401, "unauthenticated");
    }

    [Fact]
    public async Task A_request_does_not_inherit_the_login_of_its_connection()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        (await server.SendAsAsync("admin", "GET /cluster/ring")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await server.SendAsAsync("other", "GET /cluster/ring")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        (await server.GetAsync("/cluster/ring")).Headers.WwwAuthenticate.Select(one => one.Scheme).ShouldBe(["Bearer", "Basic"]);

        await test.ChangeAsync(new(AccessAction.SetUser, "admin") { Password = "another-long-password" });
        (await server.GetAsync("/alive")).Headers.ConnectionClose.ShouldBe(true, "a connection ends with its login");
    }

    [Theory]
    [InlineData("text/event-stream")]
    [InlineData("application/json")]
    public async Task A_watch_shows_nothing_after_its_permission_has_ended(string type)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await test.SetUserAsync("ann", "read");
        await using TestServer server = await test.ServeAsync();
        server.Node.Poll = async (_, _) =>
        {
            await test.SetUserAsync("ann");
            return new KeyEventPage([new KeyEvent(KeyEventKind.Put, EntryKey.FromText("b", "hidden"))], "c", []);
        };
        using var response = await server.GetAsync("/watch/b", ("Authorization", Credentials.Basic("ann")), ("Accept", type));
        (await response.Content.ReadAsStringAsync()).ShouldNotContain("hidden");
        test.Events.Last().ShouldSatisfyAllConditions(last => last.IsRefusal.ShouldBeTrue(), last => last.User.ShouldBe("ann"));
    }

    [Fact]
    public async Task Only_an_operator_sees_the_details_of_readiness()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await test.SetUserAsync("ann", "read");
        await using TestServer server = await test.ServeAsync();
        (await (await server.SendAsAsync("admin", "GET /ready")).Content.ReadAsStringAsync()).ShouldContain("memory");
        (await (await server.SendAsAsync("ann", "GET /ready")).Content.ReadAsStringAsync()).ShouldNotContain("memory");
        (await server.Client.GetStringAsync(new Uri(server.Url, "/ready"))).ShouldNotContain("memory");
    }

    [Theory]
    [InlineData("POST /cluster/changes {'kind':'leave','node':'n2','dead':true}", "stage leave of n2 (dead)")]
    [InlineData("DELETE /cluster/changes {'node':'n2'}", "unstage n2")]
    [InlineData("POST /cluster/commit {'epoch':7}", "commit plan 7")]
    [InlineData("POST /cluster/abort {'dead':['n2']}", "abort, dead [n2]")]
    public async Task A_change_of_members_is_audited_with_its_user(string request, string detail)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        test.Events.Clear();
        await server.SendAsAsync("admin", request);
        await Wait.UntilAsync("the change is audited", () => !test.Events.IsEmpty);
        test.Events.Single().ShouldBe(
            new AuditEvent(new("http", IPAddress.Loopback), "admin", request.Split(" {")[0], $"{detail}; status 200") { IsAdministrative = true });
    }

    [Theory]
    [InlineData("POST /cluster/join {'cluster':'shop','member':{'name':'n','endpoint':'h:1'},'protocolMin':1,'protocolMax':2}")]
    [InlineData("POST /security {'action':'set-user','name':'ann','password':t0123456789abcdef}")]
    public async Task A_refusal_shows_no_secret(string request)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        string text = await (await server.SendAsAsync("admin", request)).Content.ReadAsStringAsync();
        text.ShouldMatch("wrong-secret|validSeconds");
        text.ShouldNotContain(server.Node.Facts!.SecretFingerprint);
    }
}
