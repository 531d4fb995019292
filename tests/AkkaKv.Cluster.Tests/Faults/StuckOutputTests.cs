using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Nodes whose standard output takes nothing. Logging must not hold up or end a node.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class StuckOutputTests(ITestOutputHelper output)
{
    private static readonly string[] Outputs =
    [
        // A full pipe that nothing reads, as behind a log driver that hangs. The shell holds both ends and passes them on to the node.
        "mkfifo \"$0\" && exec 3<>\"$0\" && dd if=/dev/zero of=\"$0\" bs=4096 oflag=nonblock 2>/dev/null; exec \"$@\" >&3",

        // A pipe whose reader has ended.
        "exec \"$@\" > >(exec true)",

        // A file on a full disk.
        "exec \"$@\" > /dev/full",
    ];

    [Fact]
    public Task Nodes_serve_and_stop_although_their_output_takes_nothing()
    {
        var shape = new ClusterShape { Wrapper = static (index, work) => ["bash", "-c", Outputs[index], work.Of($"output-{index}")] };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            string path = KvHttp.PathOf("stuck", "key");
            (await cluster.Nodes[0].Http.PutAsync(path + "?w=3", "value")).Status.ShouldBe(204);

            // Each node logs the loss of another one.
            foreach (NodeProcess lost in cluster.Nodes.Reverse().Take(2))
            {
                await lost.KillAsync();
                foreach (NodeProcess other in cluster.Nodes.Where(node => node != lost))
                {
                    await ProcessCluster.WaitReachableAsync(other, 2);
                    (await other.Http.GetAsync(path)).Texts.ShouldBe(["value"]);
                }

                await lost.RestartAsync();
                await cluster.WaitWholeAsync();
            }

            (await cluster.Nodes[1].Http.PutAsync(path + "?w=3", "later")).Status.ShouldBe(204, "every node counts as a replica");
            foreach (NodeProcess node in cluster.Nodes)
                (await node.TerminateAsync()).ShouldBe(0);
        });
    }
}
