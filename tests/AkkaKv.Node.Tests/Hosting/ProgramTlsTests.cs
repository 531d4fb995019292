using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Akka.Remote.Transport.DotNetty;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Tests.Connections;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>Akka.NET programs with certificates: one hosts a node, and others are its cluster clients.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ProgramTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public async Task Cluster_clients_with_either_transport_are_served_until_their_certificate_is_revoked()
    {
        await using ProgramNode node = Node(builder => builder.WithAkkaKvTls(_authority.Path, "a"));
        await node.StartAsync();
        await Akka.Cluster.Cluster.Get(node.System).JoinAsync(node.Address);
        await AkkaKvExtension.Of(node.System).Started.WaitAsync(Waiting.Max);
        using X509Certificate2 certificate = TestAuthority.Load(_authority.Files.IssueNode("shop"));
        TestTrust trust = _authority.Node("shop");
        await using ProgramNode writing = Client(builder => builder.WithAkkaKvTls(_authority.Path, "shop"));
        await using ProgramNode reading = Client(builder => builder
            .AddHocon("akka.remote.dot-netty.tcp.enable-ssl = on", HoconAddMode.Prepend)
            .AddSetup(new DotNettySslSetup(certificate, false, true, (other, _, _, _, _) => trust.Tls.RefusalOf(other, "a") is null)));
        await Task.WhenAll(writing.StartAsync(), reading.StartAsync());
        using var writer = AkkaKvClusterClient.Connect(writing.System, $"akka.ssl.tcp://program@127.0.0.1:{node.Address.Port}");
        using var reader = AkkaKvClusterClient.Connect(reading.System, node.Address.ToString());

        (EntryKey key, byte[] value) = (EntryKey.FromText("carts", "42"), [.. Enumerable.Range(0, 50_000).Select(index => (byte)index)]);
        (await writer.PutAsync(key, new PutRequest(value, "text/plain", null))).Error.ShouldBeNull();
        (await reader.GetAsync(key)).Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe(value);

        using Inbox events = Inbox.Create(writing.System);
        writing.System.EventStream.Subscribe(events.Receiver, typeof(Akka.Remote.DisassociatedEvent));
        string serial = certificate.SerialNumber;
        AkkaKvExtension.Of(node.System).Node!.Tls!.Certificates.IsRevoked = each => each == serial;
        (await events.ReceiveAsync(Waiting.Max)).ShouldBeOfType<Akka.Remote.DisassociatedEvent>();
    }

    [Fact]
    public async Task A_node_with_certificates_refuses_a_plain_remoting_beyond_loopback()
    {
        await using ProgramNode node = Node(_ => { });
        (await Should.ThrowAsync<AkkaKvConfigurationException>(node.StartAsync)).Message.ShouldContain("WithAkkaKvTls");
    }

    [Fact]
    public async Task The_insecure_setting_permits_a_plain_remoting()
    {
        await using ProgramNode node = Node(_ => { }, insecure: "true");
        await node.StartAsync();
        await AkkaKvExtension.Of(node.System).Started.WaitAsync(Waiting.Max);
        node.Address.Protocol.ShouldBe("akka.tcp");
    }

    [Theory]
    [InlineData("hostname = localhost", false)]
    [InlineData("hostname = \"::1\"", false)]
    [InlineData("hostname = \"\"", true)]
    [InlineData("hostname = shop, enable-ssl = on", false)]
    [InlineData("hostname = shop, enable-ssl = on, ssl.suppress-validation = on", true)]
    [InlineData("hostname = shop, enable-ssl = on, ssl.require-mutual-authentication = off", true)]
    public void Remoting_needs_loopback_or_mutual_TLS(string transport, bool isExposed)
    {
        Config config = ConfigurationFactory.ParseString($"akka.remote.enabled-transports = [tcp]\ntcp {{ {transport} }}");
        (PlainRemoting.ExposureOf(config) is not null).ShouldBe(isExposed);
    }

    private static ProgramNode Client(Action<AkkaConfigurationBuilder> secure) =>
        new(builder => secure(builder.WithRemoting(ProgramNode.AnyPort).AddHocon(AkkaKvClusterClient.Config, HoconAddMode.Append)));

    private ProgramNode Node(Action<AkkaConfigurationBuilder> secure, string insecure = "false") => new(builder =>
    {
        _authority.Files.IssueNode("a");
        secure(builder);
        builder.AddHocon("akka.cluster.leader-actions-interval = 50ms", HoconAddMode.Prepend);
        builder.WithRemoting(new RemoteOptions { HostName = "0.0.0.0", PublicHostName = "127.0.0.1", Port = 0 }).WithClustering();
        builder.WithAkkaKv(node =>
        {
            (node.NodeName, node.Endpoint) = ("a", $"127.0.0.1:{FreePorts.Take(1)[0]}");
            (node.DataDirectory, node.Partitions) = (Path.Combine(_authority.Path, "data"), 32);
            node.N = node.R = node.W = 1;
            node.Settings["Security:Certificates"] = _authority.Path;
            node.Settings["Security:Insecure"] = insecure;
        });
    });
}
