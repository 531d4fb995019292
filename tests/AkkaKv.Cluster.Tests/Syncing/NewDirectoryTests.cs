using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Syncing;

/// <summary>A power failure may remove a new directory with all its synced files, unless its parent was synced too.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NewDirectoryTests(ITestOutputHelper output)
{
    private static readonly ClusterShape Traced = new()
    {
        Nodes = 1,
        Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", "--Store:SegmentBytes=4194304"],
        Wrapper = static (_, work) => Tracer(work.Of("node.txt")),
    };

    [StraceFact]
    public Task A_node_and_a_backup_sync_the_parent_of_each_new_directory() => ProcessCluster.RunAsync(output, Traced, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        await node.WaitFoundedAsync();
        string[] backup = ["backup", "create", "--to", "new/backups/", "--endpoint", node.Url.ToString()];
        await using var command = ChildProcess.Start(
            [.. Tracer(cluster.Work.Of("backup.txt")), Programs.Dotnet, "exec", Programs.CommandLineTool, .. backup], cluster.Work.Path);
        (await command.WaitForExitAsync()).ShouldBe(0, command.Text);
        (await node.EndInputAsync()).ShouldBe(0);

        cluster.Work.ShouldSatisfyAllConditions(
            static work => CheckParents(work, "node.txt", directories: 1),
            static work => CheckParents(work, "backup.txt", directories: 4));
    });

    private static string[] Tracer(string file) => ["strace", "-f", "--seccomp-bpf", "-y", "-o", file, "-e", "trace=/^mkdir,fsync", "--"];

    private static void CheckParents(TempDirectory work, string trace, int directories)
    {
        var unsynced = new List<string>();
        int created = 0;
        foreach (TracedMoment call in TraceReader.Read(work.Of(trace)).Where(static moment => moment.Result == "0"))
        {
            if (call.Name == "fsync")
            {
                unsynced.RemoveAll(path => call.Text.Contains($"<{Path.GetDirectoryName(path)}>", StringComparison.Ordinal));
            }
            else if (call.Text.Split('"')[1].TrimEnd('/') is var path && path.StartsWith(work.Path, StringComparison.Ordinal))
            {
                unsynced.Add(path);
                created++;
            }
        }

        unsynced.ShouldBeEmpty();
        created.ShouldBe(directories);
    }
}
