using System.Net;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Security.Tests.Certificates;
using AkkaKv.Server.Launch;

namespace AkkaKv.Server.Tests.Launch;

public sealed class ClusterHttpTests
{
    [Fact]
    public async Task A_proxy_of_the_environment_is_not_between_the_nodes()
    {
        await using var server = await TestServer.StartAsync();
        IWebProxy before = HttpClient.DefaultProxy;
        HttpClient.DefaultProxy = new DeadProxy(server.Url);
        try
        {
            using var direct = ClusterHttp.NewClient(TimeSpan.FromMinutes(1));
            (await direct.GetAsync(new Uri(server.Url, "/alive"))).StatusCode.ShouldBe(HttpStatusCode.OK);
            using var usual = new HttpClient();
            await Should.ThrowAsync<HttpRequestException>(() => usual.GetAsync(new Uri(server.Url, "/alive")));
        }
        finally
        {
            HttpClient.DefaultProxy = before;
        }
    }

    [Fact]
    public async Task A_node_accepts_only_a_node_of_its_authority_even_where_clients_get_a_public_certificate()
    {
        using TestCertificates cluster = new(), other = new();
        await using var server = await TestServer.StartAsync(options => options with { Certificates = cluster.Open(other.NodePath) });
        var url = new Uri($"https://localhost:{server.Url.Port}/alive");
        using var member = ClusterHttp.NewClient(TimeSpan.FromMinutes(1), cluster.Open());
        using var stranger = ClusterHttp.NewClient(TimeSpan.FromMinutes(1), other.Open());
        using var client = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = other.Open().ChainPolicy() } });

        (await member.GetAsync(url)).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await client.GetAsync(url)).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await Should.ThrowAsync<HttpRequestException>(() => stranger.GetAsync(url))).Message.ShouldContain("not from an authority");
    }

    // Other tests run beside this one: only its own server is behind the proxy.
    private sealed class DeadProxy(Uri server) : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => new("http://127.0.0.1:1");

        public bool IsBypassed(Uri host) => host.Port != server.Port;
    }
}
