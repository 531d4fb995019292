using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.Node.Remoting;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Cluster.Tests.Security;

[Trait(Tier.Name, Tier.Full)]
public sealed class ManInTheMiddleTests(ITestOutputHelper output)
{
    [NamespaceFact]
    public async Task A_proxy_between_two_nodes_can_forward_but_not_terminate_or_strip_TLS()
    {
        using var network = new NamespaceNetwork(4);
        using var proxy = new ManInTheMiddle(3);
        ClusterShape shape = SecureCluster.Shape with
        {
            HostOf = NamespaceNetwork.HostOf,
            Wrapper = (index, _) => NamespaceNetwork.WrapperOf(index),
            MemberFor = (viewer, member) => (viewer.Name, member.Name) is ("node-1", "node-2") ? proxy.Intercept(member) : member.Member,
        };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            var forger = new CertificateDirectory(cluster.Work.Of("forged"), TimeProvider.System);
            forger.Init();
            (string first, string second) = (forger.IssueNode("node-1"), forger.IssueNode("node-2"));

            await AttackAsync(cluster, proxy, "not from an authority", (dialler, acceptor) =>
                Task.WhenAll(TerminateAsync(dialler, second, isServer: true), TerminateAsync(acceptor, first, isServer: false)));
            await AttackAsync(cluster, proxy, "handshake failed", (dialler, acceptor) =>
                Task.WhenAll(StripAsync(dialler), StripAsync(acceptor)));

            proxy.Become(ManInTheMiddle.ForwardAsync);
            await Wait.UntilAsync("a write reaches all nodes", async () =>
                (await cluster.Nodes[0].Http.PutAsync("/kv/carts/42?w=3", "milk")).Status == 204);
            await ReadAsAkkaProgramAsync(cluster, EntryKey.FromText("carts", "42"));
        });
    }

    private static async Task AttackAsync(ProcessCluster cluster, ManInTheMiddle proxy, string reason, Func<Stream, Stream, Task> attack)
    {
        long[] before = await Task.WhenAll(cluster.Nodes.Take(2).Select(RefusalsOfAsync));
        string source = $"\"refused\":true,\"protocol\":\"peer\",\"address\":\"{proxy.Host}\"";
        proxy.Become(attack);
        foreach ((NodeProcess node, long refusals) in cluster.Nodes.Zip(before))
        {
            string audit = Path.Combine(node.DataDirectory, "audit.log.refused");
            await Wait.UntilAsync($"{node.Name} audits '{reason}'", () => File.Exists(audit) && File.ReadLines(audit).Any(line =>
                line.Contains(source, StringComparison.Ordinal) && line.Contains(reason, StringComparison.Ordinal)));
            await Wait.UntilAsync($"{node.Name} counts the refusal", async () => await RefusalsOfAsync(node) > refusals);
            await node.Life.WaitForTextAsync(source);
        }

        // The dialler logs why it has no connection.
        await cluster.Nodes[0].Life.WaitForTextAsync(reason);
    }

    private static async Task<long> RefusalsOfAsync(NodeProcess node) => (await node.MetricAsync("akkakv_access_refusals", "\"peer\"")).Sum();

    private static async Task TerminateAsync(Stream victim, string path, bool isServer)
    {
        using var certificate = X509Certificate2.CreateFromPemFile(path);
        var forged = SslStreamCertificateContext.Create(certificate, null, offline: true);
        await using var tls = new SslStream(victim, false, (_, other, _, _) => isServer || other is not null);
        await (isServer
            ? tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = forged })
            : tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { ClientCertificateContext = forged }));
        await tls.CopyToAsync(Stream.Null);
    }

    private static async Task StripAsync(Stream victim)
    {
        await victim.WriteAsync("AKKAKV\r\n"u8.ToArray());
        await victim.CopyToAsync(Stream.Null);
    }

    // The last node serves a cluster client only after it has joined the Akka cluster of the first.
    private static async Task ReadAsAkkaProgramAsync(ProcessCluster cluster, EntryKey key)
    {
        cluster.Certificates().IssueNode("shop");
        Config settings = ConfigurationFactory.ParseString($$"""
            akka { loggers = [], stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "{{NamespaceNetwork.OwnHost}}", port = 0 }
            """).WithFallback(AkkaKvClusterClient.Config);
        using var system = ActorSystem.Create("shop", BootstrapSetup.Create()
            .WithConfig(AkkaKvTlsSetup.Config.WithFallback(settings))
            .And(new AkkaKvTlsSetup(cluster.CertificatePath, "shop")));
        using var client = AkkaKvClusterClient.Connect(system, $"akka.ssl.tcp://akkakv@{cluster.Nodes[^1].Seed}");
        await Wait.UntilAsync("an Akka.NET program reads the key", async () => (await client.GetAsync(key)).Siblings.Count > 0);
    }
}
