using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.AspNetCore;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Events;
using AkkaKv.Server.Tests.Routes;
using AkkaKv.Tests.Shared;
using Microsoft.AspNetCore.Builder;

namespace AkkaKv.Server.Tests.Overview;

public sealed class OverviewRouteTests(ServedNode node) : IClassFixture<ServedNode>
{
    [Fact]
    public async Task A_program_serves_the_dashboard_below_its_prefix_and_no_other_resource()
    {
        await using TestServer program = await TestServer.StartProgramAsync(app =>
        {
            app.MapAkkaKv("/store");
            app.MapGet("/store/ui/own", () => "the program's");
        });
        using var browser = new HttpClient { BaseAddress = program.Url };

        using HttpResponseMessage page = await browser.GetAsync("/store/ui");

        page.RequestMessage!.RequestUri!.AbsolutePath.ShouldBe("/store/ui/");
        page.Content.Headers.ContentType!.ToString().ShouldBe("text/html; charset=utf-8");
        page.Header("Content-Security-Policy").ShouldStartWith("default-src 'none'; script-src 'self';");
        (await program.GetAsync("/store/ui/", ("If-None-Match", page.Header("ETag")))).StatusCode.ShouldBe(HttpStatusCode.NotModified);
        (await browser.GetAsync("/store/ui/AkkaKv.AspNetCore.OpenApi.schemas.json")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await browser.GetStringAsync("/store/ui/own")).ShouldBe("the program's");
    }

    [Fact]
    public async Task A_page_learns_its_permissions_without_the_dialog_of_the_browser()
    {
        using TestAccess users = await TestAccess.StartAsync();
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade(users.Access));
        await users.SetUserAsync("ann", "operator", "read@open");
        server.Http.DefaultRequestHeaders.Add("X-Requested-With", "fetch");

        (await server.Http.GetAsync("/cluster/overview")).Headers.WwwAuthenticate.ShouldHaveSingleItem().Scheme.ShouldBe("Bearer");
        (await server.Http.GetStringAsync("/security/session")).ShouldBe("""{"requiresLogin":true,"grants":[],"permissions":[]}""");
        server.Http.DefaultRequestHeaders.Authorization = new("Bearer", await users.TokenAsync("ann"));
        (await server.Http.GetStringAsync("/security/session"))
            .ShouldBe("""{"requiresLogin":true,"user":"ann","grants":["operator","read@open"],"permissions":["operator"]}""");
        (await server.Http.GetAsync("/cluster/replicas/open?key=k")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await server.Http.GetAsync("/cluster/replicas/other?key=k")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        server.Http.DefaultRequestHeaders.Add("Origin", "http://other.example");
        (await server.Http.GetAsync("/cluster/overview")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task A_stream_names_only_readable_keys_and_ends_with_the_permission()
    {
        using TestAccess users = await TestAccess.StartAsync();
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade(users.Access));
        await users.SetUserAsync("ann", "operator", "read@open");
        server.Http.DefaultRequestHeaders.Authorization = new("Bearer", await users.TokenAsync("ann"));
        node.Node.KeepEvent(new NodeEvent(NodeEventId.ManySiblings, NodeEventLevel.Warning, "hidden/k has many values."));
        using HttpResponseMessage stream = await OpenAsync(server);
        await using var events = SseParser.Create(await stream.Content.ReadAsStreamAsync()).EnumerateAsync().GetAsyncEnumerator();

        await UntilAsync(seen => seen is { HotKeys: [_, ..], LargeKeys: [_, ..] });
        events.Current.Data.ShouldNotContain("hidden");
        await users.SetUserAsync("ann", "operator", "read");
        await UntilAsync(seen => seen.LargeKeys.Count == 3 && seen.Events.Any(one => one.NamesKey));
        await users.SetUserAsync("ann", "read");
        await Wait.UntilAsync("the stream ends", async () => !await events.MoveNextAsync());

        Task UntilAsync(Func<ClusterOverview, bool> holds) => Wait.UntilAsync("the keys are shown", async () =>
        {
            foreach (string bucket in new[] { "hidden", "strong:hidden", "open" })
                await node.Node.PutAsync(EntryKey.FromText(bucket, "k"), new PutRequest(new byte[2000]));
            (await events.MoveNextAsync()).ShouldBeTrue();
            return holds(JsonSerializer.Deserialize(events.Current.Data, OverviewJson.Default.ClusterOverview)!);
        });
    }

    [Fact]
    public async Task Streams_are_limited_and_end_when_the_program_stops()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade());
        HttpResponseMessage[] streams = await Task.WhenAll(Enumerable.Range(0, OverviewRoutes.RequestsMax).Select(_ => OpenAsync(server)));

        HttpResponseMessage postponed = await OpenAsync(server);
        postponed.StatusCode.ShouldBe(HttpStatusCode.OK, "an EventSource gives up after any other status");
        (await postponed.Content.ReadAsStringAsync()).ShouldStartWith("retry: 1000\n: ");
        server.Http.DefaultRequestHeaders.Add("X-Requested-With", "dashboard");
        (await OpenAsync(server)).StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);
        (await server.Http.GetAsync("/cluster/overview")).StatusCode.ShouldBe(HttpStatusCode.OK);
        server.App.Lifetime.StopApplication();
        foreach (HttpResponseMessage stream in streams)
            (await stream.Content.ReadAsStringAsync().WaitAsync(Wait.Long)).ShouldStartWith("data: ");
    }

    private static Task<HttpResponseMessage> OpenAsync(RoutesServer server) => server.Http.SendAsync(
        new(HttpMethod.Get, "/cluster/overview") { Headers = { { "Accept", "text/event-stream" } } },
        HttpCompletionOption.ResponseHeadersRead);
}
