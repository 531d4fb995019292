using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Client;
using AkkaKv.Client.Http;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Clients;

[Trait(Tier.Name, Tier.Full)]
public sealed class ClientRoutingTests(ITestOutputHelper output)
{
    private static readonly EntryKey[] Keys = [.. Enumerable.Range(0, 20).Select(static number => EntryKey.FromText("b", $"key-{number}"))];

    private static readonly ClusterShape OneOwner = new()
    {
        Nodes = 2,
        Settings = [.. new ClusterShape().Settings, "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"],
    };

    [Fact]
    public Task An_ordinary_user_finds_the_owners_in_a_cluster_that_was_founded_without_TLS() =>
        ProcessCluster.RunAsync(output, OneOwner, async cluster =>
        {
            var plain = new AkkaKvClientOptions { Endpoints = [cluster.Nodes[0].Url], AttemptTimeout = Wait.Long, Deadline = Wait.Long };
            string clusterId = await FoundAsync(cluster);
            await ShareOneConnectionAsync(plain);
            AkkaKvClientOptions secure = await TurnOnTlsAsync(cluster, plain);
            using AkkaKvClient admin = Connect(secure);
            await Wait.UntilAsync("the user exists", async () =>
                (await admin.Access.ChangeAsync(new(AccessAction.SetUser, "ann") { Roles = ["readwrite"] })).IsSuccess);
            await ReportHttpsAsync(admin);
            await ShareOneConnectionAsync(secure);

            secure = secure with { Security = secure.Security with { CertificateFile = cluster.Certificates().ClientPath("ann") } };
            using AkkaKvClient lone = Connect(secure);
            using AkkaKvClient routed = Connect(secure with { DiscoverMembers = true, RingRefresh = TimeSpan.FromSeconds(1) });
            (await lone.Admin.StatusAsync()).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Forbidden);
            (await lone.ClusterIdAsync(CancellationToken.None)).ShouldBe(clusterId);
            string?[] owners =
                await Task.WhenAll(Keys.Select(async key => (await lone.Diagnostics.PlacementAsync(key)).Value.Owners[0].Name));
            owners.ShouldContain("node-2");
            await Wait.UntilAsync("each read goes to the owner", async () => (await AskedNodesAsync(routed)).SequenceEqual(owners));
            (await AskedNodesAsync(lone)).ShouldAllBe(node => node == "node-1");
            var tagged = EntryKey.FromText("strong:b", "a{tag}b");
            KeyRouting.HashOf(tagged).ShouldBe((await admin.Diagnostics.PlacementAsync(tagged)).Value.Hash);
        });

    private static AkkaKvClient Connect(AkkaKvClientOptions options) => new(options, TimeProvider.System, new Random(1));

    // A read is coordinated by the node that receives it.
    private static Task<string?[]> AskedNodesAsync(AkkaKvClient client) =>
        Task.WhenAll(Keys.Select(async key => (await client.GetAsync(key)).ValueOrDefault?.Quorum?.Coordinator));

    private static async Task<string> FoundAsync(ProcessCluster cluster)
    {
        using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
        return await Wait.ForAsync("the cluster is founded", async () =>
            (await client.Admin.StatusAsync()).ValueOrDefault is { ClusterId: { Length: > 0 } id } ? id : null);
    }

    private static async Task<AkkaKvClientOptions> TurnOnTlsAsync(ProcessCluster cluster, AkkaKvClientOptions plain)
    {
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        cluster.Certificates().Init();
        cluster.Certificates().IssueClient("admin");
        cluster.Certificates().IssueClient("ann");
        foreach (NodeProcess node in cluster.Nodes)
        {
            cluster.Certificates().IssueNode(node.Name, [node.Url.Host]);
            node.Arguments = [.. node.Arguments.Select(WithTls), $"--certs={cluster.CertificatePath}"];
            node.Start();
        }

        return plain with
        {
            Endpoints = [new Uri(WithTls(plain.Endpoints[0].AbsoluteUri))],
            Security = new()
            {
                AuthorityFile = cluster.Certificates().AuthorityPath,
                CertificateFile = cluster.Certificates().ClientPath("admin")
            },
        };

        static string WithTls(string text) => text.Replace("http://", "https://", StringComparison.Ordinal);
    }

    private static async Task ReportHttpsAsync(AkkaKvClient admin)
    {
        MemberInfo[] members =
        [
            .. (await admin.Diagnostics.MembersAsync()).Value,
            .. (await admin.Diagnostics.ReportAsync()).Value.Members,
            .. (await admin.Diagnostics.RingAsync()).Value.Members,
            .. (await admin.Diagnostics.PlacementAsync(Keys[0])).Value.Owners,
        ];
        members.Select(static member => member.HttpEndpoint!)
            .Concat((await admin.Admin.StatusAsync()).Value.Members.Select(static member => member.Http))
            .Select(static url => new Uri(url).Scheme).Distinct().ShouldBe(["https"]);
    }

    private static async Task ShareOneConnectionAsync(AkkaKvClientOptions options)
    {
        int connections = 0;
        using var sender = new RequestSender(options with { UseHttp2 = true, Resolve = Count }, TimeProvider.System, new Random(1));
        await Wait.UntilAsync("the client speaks HTTP/2", async () => await VersionAsync() == 2);
        int before = connections;

        (await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => VersionAsync()))).ShouldAllBe(version => version == 2);

        connections.ShouldBe(before);

        async Task<int?> VersionAsync() =>
            (await sender.SendAsync(RingReader.ShapeOf(HttpMethod.Get, Wait.Long), CancellationToken.None)).Received?.Message.Version.Major;

        System.Net.DnsEndPoint Count(System.Net.DnsEndPoint target)
        {
            Interlocked.Increment(ref connections);
            return target;
        }
    }
}
