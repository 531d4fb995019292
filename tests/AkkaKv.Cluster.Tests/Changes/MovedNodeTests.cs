using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>A node starts at another address, and the settings of the others stay as they are.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class MovedNodeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task One_command_corrects_the_address_and_commits_no_other_change()
    {
        await using var cluster = new ChangingCluster(output, nodes: 3);
        await cluster.StartAsync(members: 3);
        (NodeProcess first, NodeProcess second, NodeProcess old) = (cluster.All[0], cluster.All[1], cluster.All[2]);
        await old.WaitFoundedAsync();
        (await first.Http.PutAsync("/kv/carts/alice?timeout=20s", "apples")).Status.ShouldBe(204);
        await old.KillAsync();
        using HttpClient http = KvHttp.NewClient();
        int[] ports = FreePorts.Take(2);
        await using var moved = new NodeProcess(old.Name, "127.0.0.1", ports[0], ports[1], cluster.Work.Path, http);
        moved.Arguments = ["--member", first.Member, "--member", second.Member, "--member", moved.Member];
        moved.Start();
        string[] move = ["cluster", "move", old.Name, "--peer", $"127.0.0.1:{moved.PeerPort}", "--http", moved.Url.ToString(), "--commit"];

        // The move replaces a staged leave of its node.
        await cluster.RunAsync(first, Wait.Long, "cluster", "leave", old.Name);
        await cluster.CommandAsync(first, "cluster", "weight", second.Name, "2");
        (int code, string text) = await cluster.RunAsync(first, Wait.Long, move);
        code.ShouldBe(4, text);
        text.ShouldContain("staged but not committed");
        await cluster.CommandAsync(first, "cluster", "weight", second.Name, "2", "--undo");

        (await cluster.CommandAsync(first, move)).Text.ShouldContain("The change is done: 3 members");

        await second.KillAsync();
        await second.RestartAsync();
        foreach (NodeProcess node in new[] { first, second, moved })
        {
            await Wait.UntilAsync(
                $"{node.Name} reads from all three",
                async () => await node.Http.TryGetAsync("/kv/carts/alice?r=3") is { Status: 200, Texts: ["apples"] });
            string members = (await node.Http.GetAsync("/cluster/members")).Text;
            members.ShouldContain($"127.0.0.1:{moved.PeerPort}");
            members.ShouldContain($"127.0.0.1:{moved.HttpPort}");
        }
    }
}
