using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Tests.Shared;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.AspNetCore.Tests.Access;

/// <summary>Sends each method of each route with each kind of credentials. The results are the table of tests/Permissions/http.md.</summary>
public sealed class PermissionTableTests
{
    private const string Served = "served";

    private static readonly string[] ForAnyUser =
        ["/", "/alive", "/ready", "/buckets", "/cluster/routing", "/security/login", "/security/session", "/security/whoami", "/ui/{**path}"];
    private static readonly Permissions[] Each = Enum.GetValues<Permissions>()[1..];

    [Theory]
    [InlineData("server", "1.1")]
    [InlineData("server", "2.0")]
    [InlineData("program", "1.1")]
    public async Task Each_route_serves_only_the_users_with_its_permissions(string host, string version)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await StartAsync(test, isProgram: host == "program");
        await test.SetUserAsync("ann");
        HttpClient[] strangers =
        [
            ClientOf(), ClientOf(Credentials.Basic("admin", "a-wrong-password")), ClientOf($"Bearer {await test.ExpiredTokenAsync("admin")}"),
            ClientOf(certificate: await test.RevokedCertificateAsync("admin")), ClientOf(certificate: test.ForeignCertificate("admin")),
        ];
        HttpClient[] ann =
            [ClientOf(Credentials.Basic("ann")), ClientOf($"Bearer {await test.TokenAsync("ann")}"), ClientOf(certificate: test.Certificate("ann"))];
        var rows = new List<string>();
        foreach ((string method, string route) in RoutesOf(server))
        {
            var needed = new List<Permissions>();
            foreach (Permissions left in Each)
            {
                if (await SendAsAnnAsync(Each.Except([left]), ann[0]) != Served)
                    needed.Add(left);
            }

            // Either read or operator permits it.
            if (route.EndsWith("/placement", StringComparison.Ordinal) || route == "/buckets/{bucket}")
                needed.Add(Permissions.Read);
            string without = await SendAsAnnAsync([], ann[0]);
            without.ShouldBe(ForAnyUser.Contains(route) ? Served : "403", $"{method} {route} must need a permission");
            rows.Add($"| `{method} {route}` | {string.Join(", ", needed.Select(one => new Grant(one)))} | "
                + $"{await SendAsync(test, method, route, strangers)} | {without} | {await SendAsAnnAsync(needed, ann)} |");

            async Task<string> SendAsAnnAsync(IEnumerable<Permissions> permissions, params HttpClient[] clients)
            {
                await test.SetUserAsync("ann", [.. permissions.Select(one => $"{new Grant(one)}")]);
                return await SendAsync(test, method, route, clients);
            }
        }

        Array.ForEach([.. strangers, .. ann], client => client.Dispose());
        IEnumerable<string> documented = DocumentedRows().Where(row => host == "server" || !row.Contains("/metrics", StringComparison.Ordinal));
        rows.SequenceEqual(documented).ShouldBeTrue($"Review these rows, and put them into the page:\n{string.Join('\n', rows)}");

        HttpClient ClientOf(string? authorization = null, X509Certificate2? certificate = null)
        {
            var handler = new SocketsHttpHandler { UseProxy = false };
            handler.SslOptions.CertificateChainPolicy = test.Certificates.ChainPolicy();
            handler.SslOptions.AllowTlsResume = false;
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate!;
            var client = new HttpClient(handler) { BaseAddress = new($"https://{server.Url.Authority}"), DefaultRequestVersion = new(version) };
            if (authorization is not null)
                client.DefaultRequestHeaders.Add("Authorization", authorization);
            return client;
        }
    }

    [Fact]
    public async Task A_route_without_permissions_is_an_error()
    {
        await using WebApplication app = WebApplication.CreateSlimBuilder().Build();
        RouteGroupBuilder routes = app.MapGroup("");
        RequestGuard.Protect(routes, new(new RequestGuard(new FakeAkkaKv(), ownsHost: true)));
        routes.MapGet("/new", _ => Task.CompletedTask);
        Should.Throw<InvalidOperationException>(() => ((IEndpointRouteBuilder)app).DataSources.Single().Endpoints).Message.ShouldContain("/new");
    }

    private static Task<TestServer> StartAsync(TestAccess test, bool isProgram)
    {
        var node = new FakeAkkaKv { Access = test.Access };
        if (!isProgram)
        {
            return TestServer.StartAsync(
                options => options with
                {
                    Certificates = test.Certificates, MapOperatorRoutes = routes => routes.MapGet("/metrics", _ => Task.CompletedTask),
                },
                node);
        }

        var https = new HttpsConnectionAdapterOptions
        {
            ServerCertificate = test.Certificates.Certificate, ClientCertificateMode = ClientCertificateMode.AllowCertificate,
        };
        https.AllowAnyClientCertificate();
        return TestServer.StartProgramAsync(app => app.MapAkkaKv(), node, services =>
            services.Configure<KestrelServerOptions>(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(https))));
    }

    // Keys are not routed by their method, so they are listed here.
    private static IEnumerable<(string Method, string Route)> RoutesOf(TestServer server) =>
        server.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>()
            .Where(endpoint => endpoint.RoutePattern.RawText != "/kv/{**entry}")
            .SelectMany(endpoint => endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
                .Select(method => (Method: method, Route: endpoint.RoutePattern.RawText!)))
            .Concat("GET HEAD PUT POST PATCH DELETE".Split(' ').SelectMany(method =>
                new[] { (Method: method, Route: "/kv/{bucket}/{key}"), (Method: method, Route: "/kv/strong:{bucket}/{key}") }))
            .Append((Method: "GET", Route: "/kv/{bucket}/{key}/placement"))
            .OrderBy(one => $"{one.Route} {one.Method}", StringComparer.Ordinal);

    private static async Task<string> SendAsync(TestAccess test, string method, string route, HttpClient[] clients)
    {
        string path = string.Concat(route.Replace("{scheme}", "snowflake", StringComparison.Ordinal)
            .Split('{', '}').Select((part, index) => index % 2 == 0 ? part : "1"));
        var cells = new List<string>();
        foreach (HttpClient client in clients)
        {
            test.Events.Clear();
            using var request = new HttpRequestMessage(new HttpMethod(method), path) { Version = client.DefaultRequestVersion };
            request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
            request.Content = BodyOf($"{method} {route}") is { } body ? new StringContent(body, Encoding.UTF8, "application/json") : null;
            using HttpResponseMessage response = await client.SendAsync(request);
            int status = (int)response.StatusCode;
            status.ShouldNotBe(500, $"{method} {path}");
            if (status is 401 or 403)
                test.Events.Count(entry => entry.IsRefusal).ShouldBe(1, $"{method} {path} must be audited");
            cells.Add(status is 401 or 403 or 429 ? $"{status}" : Served);
        }

        return string.Join(" | ", cells);
    }

    private static string? BodyOf(string request) => request switch
    {
        "POST /batch/get" or "POST /batch/delete" => """[{"bucket":"b","key":"k"}]""",
        "POST /batch/put" => """[{"bucket":"b","key":"k","value":"v"}]""",
        "POST /strong" => """{"bucket":"strong:b","steps":[{"op":"put","key":"k","value":"v"}]}""",
        "POST /security" => """{"action":"set-user","name":"bob"}""",
        _ => null,
    };

    private static IEnumerable<string> DocumentedRows([CallerFilePath] string source = "") =>
        File.ReadLines(Path.Combine(Path.GetDirectoryName(source)!, "../../../tests/Permissions/http.md"))
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal));
}
