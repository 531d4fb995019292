using System.Net;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Security.Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>An API server with TLS that permits one request: the service account lists the pods of "shop" in its namespace.</summary>
internal sealed class FakeKubernetes(WebApplication server, string account) : IAsyncDisposable
{
    /// <summary>The command prefix that gives a program the variables of a pod.</summary>
    public string[] Wrapper =>
    [
        "env", "KUBERNETES_SERVICE_HOST=127.0.0.1", $"KUBERNETES_SERVICE_PORT={new Uri(server.Urls.Single()).Port}",
        $"KUBECONFIG={account}/config", $"Management__ServiceAccount={account}", "no_proxy=127.0.0.1",
    ];

    /// <param name="account">Receives the files of the service account.</param>
    /// <param name="ports">The management port of each running pod.</param>
    public static async Task<FakeKubernetes> StartAsync(string account, int[] ports)
    {
        var certificates = new CertificateDirectory(account, TimeProvider.System);
        certificates.Init();
        certificates.IssueNode("api", ["127.0.0.1"]);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.Sources.Clear();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(
            IPAddress.Loopback, 0, listen => listen.UseHttps(X509Certificate2.CreateFromPemFile(certificates.NodePath("api")))));
        WebApplication server = builder.Build();
        object[] items = [.. ports.Select(port => PodOf(port, "Running")), PodOf(port: 1, "Pending")];
        server.MapGet("/api/v1/namespaces/retail/pods", (HttpRequest request, string labelSelector) =>
            request.Headers.Authorization == "Bearer secret" && labelSelector == "app=shop"
                ? Results.Json(new { items })
                : Results.StatusCode(StatusCodes.Status403Forbidden));
        await server.StartAsync();
        await File.WriteAllTextAsync($"{account}/token", "secret");
        await File.WriteAllTextAsync($"{account}/namespace", "retail");

        // Outside of a pod the client reads the authority from this file.
        await File.WriteAllTextAsync($"{account}/config", $$"""
            current-context: test
            contexts: [{ name: test, context: { cluster: test } }]
            clusters: [{ name: test, cluster: { server: "{{server.Urls.Single()}}", certificate-authority: "{{account}}/ca.crt" } }]
            """);
        return new FakeKubernetes(server, account);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private static object PodOf(int port, string phase)
    {
        object[] ports = [new { name = "http", containerPort = 2 }, new { name = "management", containerPort = port }];
        return new
        {
            metadata = new { name = $"shop-{port}" },
            spec = new { containers = new[] { new { name = "shop", ports } } },
            status = new { phase, podIP = "127.0.0.1", containerStatuses = Array.Empty<object>() },
        };
    }
}
