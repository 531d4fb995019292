using System.Net;
using System.Net.NetworkInformation;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Clients;

/// <summary>Each step runs with HTTP/1.1 and with HTTP/2. bench/soak/client.py repeats them for ten minutes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ClientStressTests(ITestOutputHelper output)
{
    private const int Workers = 8;

    // No call may time out because the machine is busy.
    private static readonly ClusterShape Shape =
        new() { Settings = [.. new ClusterShape().Settings, "--Limits:RequestTimeoutMillis=30000"] };

    [Fact]
    public Task The_client_neither_hangs_nor_leaks_nor_misreports_a_write() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        var options = new AkkaKvClientOptions
        {
            Endpoints = [.. cluster.Nodes.Select(static node => node.Url)],
            Deadline = 3 * Wait.Long,
            AttemptTimeout = Wait.Long,
            ConnectTimeout = Wait.Long,
            AttemptsMax = 100,
            ConnectionsPerEndpointMax = 32,
            ConnectionLifetime = TimeSpan.FromSeconds(1),
        };
        IPEndPoint[] before = ConnectionsTo(cluster);
        await WithBothAsync(options, "storms", both => Task.WhenAll(both.Select(StormsAsync)));
        await Wait.UntilAsync("the disposed clients have closed their connections", () => !ConnectionsTo(cluster).Except(before).Any());
        await WithBothAsync(options, "sleep", both => SleepAsync(cluster, both));
        await WithBothAsync(options, "loss", both => LoseTwoAsync(cluster, both));
    });

    private static async Task WithBothAsync(AkkaKvClientOptions options, string bucket, Func<ClientStress[], Task> step)
    {
        using ClientStress first = new(options, $"{bucket}-1"), second = new(options with { UseHttp2 = true }, $"{bucket}-2");
        ClientStress[] both = [first, second];
        await SucceedAsync(both);
        await Task.Run(() => step(both));
        await SucceedAsync(both);
        (await Task.WhenAll(both.Select(static each => each.VerifyAsync()))).ShouldAllBe(writes => writes > 0);
    }

    private static async Task SucceedAsync(ClientStress[] clients)
    {
        foreach (ClientStress client in clients)
            (await client.BurstAsync(100)).ShouldBeEmpty();
    }

    private static async Task StormsAsync(ClientStress client)
    {
        (await client.BurstAsync(10_000)).ShouldBeEmpty();
        (await client.CancelAsync(waves: 5)).ShouldBePositive();
        (await client.DisposeOthersAsync(clients: 3)).ShouldBePositive();
        await client.MoveNamesAsync();
    }

    // No timeout ends a call here: the reads must be hedged, and the writes after them must avoid the node.
    private static async Task SleepAsync(ProcessCluster cluster, ClientStress[] clients)
    {
        ChildProcess sleeper = cluster.Nodes[2].Life;
        sleeper.Signal(Signals.Stop);
        await Wait.UntilAsync("the node sleeps", () => Signals.IsStopped(sleeper.Id));
        foreach (bool writes in (bool[])[false, true])
        {
            await Task.WhenAll(clients.SelectMany(static client => Enumerable.Repeat(client, Workers)).Select(async client =>
            {
                for (int call = 0; call < 10; call++)
                    (await client.CallAsync(writes)).ShouldBeNull();
            })).WaitAsync(Wait.Long / 2);
        }

        sleeper.Signal(Signals.Continue);
        await cluster.WaitWholeAsync();
    }

    private static async Task LoseTwoAsync(ProcessCluster cluster, ClientStress[] clients)
    {
        Task interrupted = Task.WhenAll(clients.Select(static client => client.BurstAsync(200)));
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(static node => node.KillAsync()));
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 1);
        Task<KvError?[]> waiting = Task.WhenAll(clients.Select(static client => client.CallAsync(writes: false)));
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(static node => node.RestartAsync()));
        await cluster.WaitWholeAsync();
        (await waiting).ShouldAllBe(error => error == null);
        await interrupted;
        foreach (ClientStress client in clients)
        {
            HashSet<string> used = [];
            await Wait.UntilAsync("the client uses all nodes again", async () =>
                used.Add((await client.Client.Diagnostics.HealthAsync()).Value.Node) && used.Count == cluster.Nodes.Count);
        }
    }

    private static IPEndPoint[] ConnectionsTo(ProcessCluster cluster) =>
    [
        .. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
            .Where(each => each.State is TcpState.Established or TcpState.CloseWait)
            .Where(each => cluster.Nodes.Any(node => node.HttpPort == each.RemoteEndPoint.Port))
            .Select(static each => each.LocalEndPoint),
    ];
}
