using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>Each node in turn is stopped with SIGTERM and started again, under a constant load.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class RollingRestartTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rolling_restart_of_servers_or_programs_fails_no_client_call(bool isEmbedded)
    {
        await using var cluster = new ChangingCluster(output, nodes: 3, isEmbedded);
        await cluster.StartAsync(members: 3);
        await cluster.All[0].Life.WaitForTextAsync("Budget: ");
        Uri[] nodes = [.. cluster.All.Select(node => node.Url)];
        await using PacedClients clients = await PacedClients.StartAsync(nodes, 50, TimeSpan.FromMilliseconds(200), RequestOptions.Default);
        TimeSpan from = clients.Now;
        foreach (NodeProcess node in cluster.All)
        {
            (await node.TerminateAsync()).ShouldBe(0, node.Text);
            await node.RestartAsync();
            foreach (NodeProcess other in cluster.All)
                await ProcessCluster.WaitReachableAsync(other, cluster.All.Count);
        }

        TimeSpan to = clients.Now;
        await clients.EndAndCheckAsync();
        output.WriteLine(ChangeFigures.Header);
        ChangeFigures.Print(output, clients, "rolling restart", from, to, null);
        output.WriteLine($"{clients.Retries} attempts were retried by the client");
        clients.Wrong.Take(20).ShouldBeEmpty();
        clients.Done.Where(call => call.Error is not null).Take(20).ShouldBeEmpty("all calls of the clients succeed");
    }
}
