using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Clocks;

/// <summary>
/// Real nodes with leased worker numbers, whose wall clocks are shifted while ids are requested: ids are unique in the
/// cluster and increase on each node.
/// </summary>
public sealed class ShiftedClockTests(ITestOutputHelper output)
{
    private const long FiveYearsMillis = 5L * 365 * 24 * 3_600_000;

    private static readonly long[] BacksMillis = [10, 1_000, 3_600_000];

    [FaketimeFact]
    public Task A_clock_set_back_on_a_running_node_repeats_no_id() =>
        RunAsync(static (_, clock, back) =>
        {
            clock.Shift(-back);
            return Task.CompletedTask;
        });

    [FaketimeFact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_node_restarted_with_its_clock_set_back_repeats_no_id() =>
        RunAsync(static async (node, clock, back) =>
        {
            await node.KillAsync();
            clock.Shift(-back);
            await node.RestartAsync();
        });

    [FaketimeFact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_clock_that_was_years_ahead_for_a_while_does_no_lasting_harm()
    {
        var clocks = new Dictionary<int, Faketime>();
        return ProcessCluster.RunAsync(output, ShapeOf(clocks), async cluster =>
        {
            NodeProcess node = cluster.Nodes[1];
            await using var takers = new IdTakers(cluster.Nodes);
            await takers.WaitForIdsAsync(node);
            await Wait.UntilAsync("the node knows the other clocks", async () => await KnowsClocksAsync(node));

            clocks[1].Shift(FiveYearsMillis);
            await Wait.UntilAsync("the node refuses", () => takers.RefusalOf(node) is not null);
            takers.RefusalOf(node).ShouldNotBeNull().ShouldContain("ahead of every other member's");
            var ready = await node.Http.GetAsync("/ready");
            ready.Status.ShouldBe(200, "the node still serves values");
            ready.Json.GetProperty("warnings")[0].GetString().ShouldNotBeNull().ShouldContain("ahead of every other member's");
            var (_, status) = await ChildProcess.RunAsync(
                [Programs.Dotnet, "exec", Programs.CommandLineTool, "status", "-e", cluster.Nodes[0].Url.ToString()], cluster.Work.Path);
            status.ShouldContain("! node-2: This node's clock is");

            clocks[1].Shift(0);
            await takers.WaitForIdsAsync(node);
            (await node.Http.GetAsync("/ready")).Json.GetProperty("warnings").GetArrayLength().ShouldBe(0);
            Check(await takers.EndAsync());
        });
    }

    private static async Task<bool> KnowsClocksAsync(NodeProcess node) =>
        (await node.Http.GetAsync("/cluster/members")).Json.GetProperty("members").EnumerateArray()
            .All(member => member.GetProperty("self").GetBoolean() || member.GetProperty("health").TryGetProperty("clockSkew", out _));

    private static ClusterShape ShapeOf(Dictionary<int, Faketime> clocks) => new()
    {
        Wrapper = (number, work) => (clocks[number] = new Faketime(work, $"node-{number + 1}")).Wrapper,
    };

    private async Task RunAsync(Func<NodeProcess, Faketime, long, Task> setBack)
    {
        var clocks = new Dictionary<int, Faketime>();
        await ProcessCluster.RunAsync(output, ShapeOf(clocks), async cluster =>
        {
            await using var takers = new IdTakers(cluster.Nodes);
            foreach (var node in cluster.Nodes)
                await takers.WaitForIdsAsync(node);

            foreach (long back in BacksMillis)
            {
                await setBack(cluster.Nodes[1], clocks[1], back);
                await GoOnAsync(cluster, takers, clocks[1], back);
            }

            Check(await takers.EndAsync());
        });
    }

    private async Task GoOnAsync(ProcessCluster cluster, IdTakers takers, Faketime clock, long back)
    {
        var node = cluster.Nodes[1];
        if (back > 60_000)
        {
            // This node would refuse for an hour. The others are not affected, and it continues once its clock is
            // right.
            await Wait.UntilAsync($"{node.Name} refuses",
                () => takers.RefusalOf(node) is { } refusal && refusal.Contains("ms before that", StringComparison.Ordinal));
            output.WriteLine($"{back} ms back: {takers.RefusalOf(node)}");
            await takers.WaitForIdsAsync(cluster.Nodes[0]);
            await takers.WaitForIdsAsync(cluster.Nodes[2]);
            takers.RefusalOf(node).ShouldNotBeNull("a node whose clock is an hour behind issues no ids");
            clock.Shift(0);
        }

        await takers.WaitForIdsAsync(node);
        output.WriteLine($"{back} ms back: {takers.BlocksOf(node)} blocks so far");
    }

    private void Check(IReadOnlyDictionary<string, List<long>> given)
    {
        foreach (var (node, ids) in given)
        {
            output.WriteLine($"{node}: {ids.Count} ids");
            for (int i = 1; i < ids.Count; i++)
                ids[i].ShouldBeGreaterThan(ids[i - 1], $"{node} gives increasing ids");
        }

        given.Values.SelectMany(static ids => ids)
            .ToHashSet().Count.ShouldBe(given.Values.Sum(static ids => ids.Count), "ids are unique in the cluster");
    }
}
