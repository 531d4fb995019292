using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using AkkaKv.Api.Security;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Security.Access;
using AkkaKv.Security.Certificates;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.Samples.Tests;

public sealed partial class ManagementTests
{
    [Fact]
    public async Task With_certificates_programs_form_one_cluster_and_show_its_seeds_only_to_nodes()
    {
        CertificateDirectory own = Authority("own");
        ActorSystem[] systems = [await StartAsync(Listed(0), own), await StartAsync(Listed(1), own), await StartAsync(Listed(2), own)];
        await Wait.UntilAsync("all are members", () => systems.All(system => AkkaCluster.Get(system).State.Members.Count == 3));
        string admin = own.IssueClient("admin");
        string stolen = own.IssueNode("stolen");
        await RevokeAsync(systems[0], stolen, admin);
        string?[] files = [null, Authority("other").IssueNode("node-1"), stolen, admin, own.NodePath("node-1")];

        var rows = new List<string>();
        foreach (string route in RoutesOf(await SendByTlsAsync(own, file: null, "GET /")))
        {
            string[] responses = await Task.WhenAll(files.Select(file => SendByTlsAsync(own, file, route)));
            rows.Add($"| TLS, `{route}` | {string.Join(" | ", responses.Select(CellOf))} |");
        }

        rows.ShouldBe(SourceTree.Lines("tests/Permissions/akka.md").Where(line => line.StartsWith("| TLS,", StringComparison.Ordinal)));
        await Should.ThrowAsync<HttpRequestException>(() => _http.GetAsync(new Uri($"http://127.0.0.1:{_ports[0]}/alive")));
        await UntilAuditedAsync("is revoked");
        await UntilAuditedAsync("needs https");
    }

    [Fact]
    public async Task Bootstrap_sends_no_request_to_a_program_of_another_authority()
    {
        using var forged = X509Certificate2.CreateFromPemFile(Authority("other").IssueNode("node-1"));
        using var impostor = new TcpListener(IPAddress.Loopback, _ports[1]);
        impostor.Start();
        await StartAsync(Listed(0), Authority("own"));

        using TcpClient probe = await impostor.AcceptTcpClientAsync().WaitAsync(Wait.Long);
        await using var stream = new SslStream(probe.GetStream());
        Exception? end = await Record.ExceptionAsync(async () =>
        {
            await stream.AuthenticateAsServerAsync(forged);
            await stream.ReadExactlyAsync(new byte[1]);
        });

        (end is IOException or AuthenticationException).ShouldBeTrue($"{end}");
    }

    [Fact]
    public async Task A_program_whose_probes_are_relayed_back_to_it_founds_no_cluster()
    {
        using var relay = new TcpListener(IPAddress.Parse("127.0.0.2"), _ports[0]);
        relay.Start();
        ActorSystem system = await StartAsync(
            new() { Port = _ports[0], Founders = 2, Endpoints = { $"127.0.0.1:{_ports[0]}", $"{relay.LocalEndpoint}" } }, Authority("own"));

        // A program that has founded a cluster sends no further probe.
        for (int round = 0; round < 4; round++)
        {
            using TcpClient probe = await relay.AcceptTcpClientAsync().WaitAsync(Wait.Long);
            using TcpClient back = Connect("127.0.0.1");
            (Stream from, Stream to) = (probe.GetStream(), back.GetStream());
            await Task.WhenAny(from.CopyToAsync(to), to.CopyToAsync(from));
        }

        AkkaCluster.Get(system).State.Members.ShouldBeEmpty();
    }

    private static async Task RevokeAsync(ActorSystem system, string file, string adminFile)
    {
        using var admin = X509Certificate2.CreateFromPemFile(adminFile);
        using var revoked = X509Certificate2.CreateFromPemFile(file);
        var access = (AccessControl)AkkaKvExtension.Of(system).Api.Access!;
        var source = new RequestSource("test", null);
        await Wait.UntilAsync("the certificate is revoked", async () => access.Login(admin, source).ValueOrDefault is { } login
            && (await access.Admin.ChangeAsync(login, new(AccessAction.RevokeCertificate, revoked.SerialNumber), source)).Error is null);
    }

    private CertificateDirectory Authority(string name)
    {
        var authority = new CertificateDirectory(_work.Of(name), TimeProvider.System);
        authority.Init();
        return authority;
    }

    private async Task<string> SendByTlsAsync(CertificateDirectory authority, string? file, string request)
    {
        using TcpClient tcp = Connect("127.0.0.1");
        await using var stream = new SslStream(tcp.GetStream());
        await HandshakeAsync(stream, authority, file);
        return await SendAsync(stream, request);
    }

    private static async Task HandshakeAsync(SslStream stream, CertificateDirectory authority, string? file)
    {
        using X509Certificate2? certificate = file is null ? null : X509Certificate2.CreateFromPemFile(file);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(authority.AuthorityPath);
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = trust,
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
        });
    }

    private Task UntilAuditedAsync(string reason)
    {
        string path = Path.Combine(_work.Of("node-0"), "audit.log.refused");
        return Wait.UntilAsync($"the audit file has '{reason}'", () => File.Exists(path) && File.ReadLines(path).Any(line =>
            line.Contains("\"management\"", StringComparison.Ordinal) && line.Contains(reason, StringComparison.Ordinal)));
    }
}
