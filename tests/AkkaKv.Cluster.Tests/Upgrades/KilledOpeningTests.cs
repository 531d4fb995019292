using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Syncing;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The directories of a release open whole after kills during their first opening.</summary>
public sealed class KilledOpeningTests(ITestOutputHelper output)
{
    private const int Killed = 128 + 9;

    /// <summary>The first opening replaces the manifest, appends to the log, and then replaces the file "origin".</summary>
    private static readonly Step[] Steps = [new(Rename: 1, Changes: "manifest.new"), new(Rename: 2, Changes: "segment-")];

    [StraceFact]
    public Task Directories_of_the_first_release_survive() => RunAsync(Fixture.Of("directory-1"));

    [StraceFact]
    public Task Directories_of_level_1_with_a_dead_member_survive() => RunAsync(Fixture.Of("level-1-dead"));

    [StraceFact]
    public Task Directories_of_level_3_with_a_staged_change_survive() => RunAsync(Fixture.Of("level-3-staged"));

    // One node dies at the first step, one at the second, and the third at both in turn.
    private static async Task KillAsync(NodeProcess node, int index)
    {
        foreach (Step step in index < Steps.Length ? [Steps[index]] : Steps)
        {
            string[] before = DirectoryDigest.Of(node);

            // With --seccomp-bpf, strace would not always deliver the signal.
            string kill = $"inject=/^rename:signal=KILL:when={step.Rename}";
            node.Wrapper = ["strace", "-f", "-o", "/dev/null", "-e", "trace=/^rename", "-e", kill, "--"];
            node.Start();

            (await node.Life.WaitForExitAsync()).ShouldBe(Killed, node.Text);
            DirectoryDigest.Of(node).Except(before).ShouldContain(file => file.StartsWith(step.Changes, StringComparison.Ordinal), $"{step}");
        }

        node.Wrapper = [];
    }

    private Task RunAsync(Fixture fixture)
    {
        return ProcessCluster.RunAsync(
            output, fixture.Shape with { Start = StartAsync }, cluster => ReleasedDirectories.CheckAndChangeAsync(cluster, fixture));

        async Task StartAsync(ProcessCluster cluster)
        {
            await Task.WhenAll(cluster.Nodes.Where(node => Directory.Exists(node.DataDirectory)).Select(KillAsync));
            await fixture.StartAsync(cluster);
        }
    }

    /// <param name="Rename">The number of the rename before which the node dies.</param>
    /// <param name="Changes">The beginning of the name of a file that it has written by then.</param>
    private sealed record Step(int Rename, string Changes);
}
