using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AkkaKv.AspNetCore.OpenApi;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Tests.Shared;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class OpenApiTests(ServedNode node)
{
    [Fact]
    public async Task The_document_is_valid_and_has_the_prefix_of_its_program()
    {
        await using TestServer program = await TestServer.StartProgramAsync(app => app.MapAkkaKvOpenApi("/akkakv"));
        var read = OpenApiDocument.Parse(await program.Client.GetStringAsync("/akkakv/openapi.json"), "json");
        read.Diagnostic!.Errors.Concat(read.Diagnostic.Warnings).ShouldBeEmpty();
        read.Document!.Servers!.Single().Url.ShouldBe("/akkakv");
    }

    [Fact]
    public async Task The_document_describes_exactly_the_mapped_routes()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade());
        HashSet<string> mapped =
        [
            .. from endpoint in server.App.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
               from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
               from path in new[] { endpoint.RoutePattern.RawText!, Regex.Replace(endpoint.RoutePattern.RawText!, @"/\{\w+\?\}", "") }
               select $"{method} {Regex.Replace(path, "[:?][^}]*|[*]", "")}",
        ];

        // Keys are served before routing, and name their methods in a refusal.
        foreach (string path in new[] { "/kv/{bucket}/{key}", "/kv/{bucket}/{key}/placement" })
            mapped.UnionWith((await server.Http.SendAsync(new(HttpMethod.Options, path))).Content.Headers.Allow.Select(method => $"{method} {path}"));

        mapped.SymmetricExceptWith((await ClientOfAsync(server)).Operations.Values.Select(DescribedClient.RequestOf));
        mapped.ShouldBeEmpty("The document is in src/node/AkkaKv.AspNetCore/OpenApi.");
    }

    [Fact]
    public async Task Each_operation_responds_as_described_with_and_without_a_login()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade(test.Access));
        DescribedClient client = await ClientOfAsync(server);
        string admin = $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{TestAccess.Password}"))}";
        var refused = new List<string>();
        foreach (var (id, operation) in client.Operations)
        {
            client.Arguments["key"] = id;
            (await client.SendAsync(id)).Status.ShouldBe(operation["security"] is null ? 401 : 200, id);
            (int status, JsonNode? body) = await client.SendAsync(id, header: admin);
            if (status >= 300)
                refused.Add($"{id} {status}");
            if (id == "openCheckpoint")
                (client.Arguments["id"], client.Arguments["file"]) = ((string)body!["id"]!, (string)body["files"]![0]!["name"]!);
        }

        // The keys have no value, and the examples have a past time and an unknown member. Streams and replicas need a query.
        string.Join(", ", refused).ShouldBe("get 404, getHead 404, addStreamEntry 400, deleteStreamEntry 400, leaseWorker 503, "
            + "stageChange 409, unstageChange 409, getPlan 409, getPlanHead 409, commit 409, abort 409, refound 409, join 409, "
            + "raiseFloors 409, restoreAccess 409, getReplicas 400");
    }

    [Fact]
    public async Task Values_siblings_events_and_errors_are_as_described()
    {
        var facade = node.Facade();
        await using RoutesServer server = await RoutesServer.StartAsync(facade);
        DescribedClient client = await ClientOfAsync(server);
        string cursor = (string)(await client.SendAsync("watchBucket")).Body!["cursor"]!;
        await ExpectAsync(204, "put", "?ttl=1h");
        await ExpectAsync(200, "get");
        await ExpectAsync(304, "get", header: "If-None-Match: *");
        await ExpectAsync(412, "put", header: "If-None-Match: *");
        await ExpectAsync(204, "put");
        await ExpectAsync(300, "get");
        await ExpectAsync(200, "getReplicas", "?key=k");
        await ExpectAsync(400, "get", "?timeuot=1s");
        await ExpectAsync(200, "watchBucket", $"?cursor={cursor}");
        await ExpectAsync(200, "batchGet", body: """[{"bucket":"described","key":"k"},{"bucket":"?","key":"k"}]""");
        await ExpectAsync(
            412, "executeStrong", body: """{"bucket":"strong:described","steps":[{"op":"delete","key":"k","ifVersion":9}]}""");
        await ExpectAsync(200, "stageChange", body: """{"kind":"zone","member":{"name":"solo","zone":"east"}}""");
        await ExpectAsync(200, "getPlan");
        await ExpectAsync(200, "getOverview");
        await ExpectAsync(200, "abort");
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await ExpectAsync(200, "leaseWorker", body: $$"""{"holder":"{{Guid.NewGuid()}}","nowMillis":{{now}}}""");
        facade.Lifecycle.Close();
        await ExpectAsync(503, "ready");
        await ExpectAsync(503, "put");
        await ExpectAsync(503, "getOverview");

        async Task ExpectAsync(int status, string id, string query = "", string? header = null, string? body = null)
        {
            var response = await client.SendAsync(id, query, header, body);
            response.Status.ShouldBe(status, $"{id}: {response.Body}");
        }
    }

    [Fact]
    public async Task The_reference_page_loads_only_from_the_node()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade());
        using HttpResponseMessage page = await server.Http.GetAsync("/scalar");
        string html = await page.Content.ReadAsStringAsync();

        page.Header("Content-Security-Policy").ShouldStartWith("default-src 'self'");
        html.ShouldContain("openapi.json");
        html.ShouldNotContain("://");
        string[] scripts = [.. Regex.Matches(html, "(?<=src=\")[^\"]+").Select(match => match.Value)];
        scripts.ShouldNotBeEmpty();
        foreach (string script in scripts)
            (await server.Http.GetAsync(new Uri(page.RequestMessage!.RequestUri!, script))).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("/openapi.json")]
    [InlineData("/scalar/")]
    public async Task The_reference_refuses_a_body(string path)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade());
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Content = new StringContent("unread") };
        (await server.Http.SendAsync(request)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
    }

    private static async Task<DescribedClient> ClientOfAsync(RoutesServer server) =>
        new(server.Http, await server.Http.GetStringAsync("/openapi.json"));
}
