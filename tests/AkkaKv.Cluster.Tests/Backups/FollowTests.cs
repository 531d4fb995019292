using System.Text.Json;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Backups;

/// <summary><c>akkakv backup follow</c> as a process beside real nodes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class FollowTests(ITestOutputHelper output)
{
    private static readonly string[] Login = ["--ca", "certs/ca.crt", "--cert", "certs/client.admin.pem"];
    private static readonly string[] Follow = ["backup", "follow", "--to", "backups", "--interval", "500ms"];

    private readonly List<(string Value, DateTimeOffset Time)> _marks = [];

    [Fact]
    public Task A_follower_of_a_secure_and_encrypted_cluster_outlives_its_kill_a_lost_disk_and_a_join() =>
        ProcessCluster.RunAsync(output, EncryptedShape().Secured(), async cluster =>
    {
        await using (ChildProcess killed = cluster.StartTool([.. Follow, .. Login]))
            await MarkAsync(cluster, killed, "before the kill of the follower");
        await using ChildProcess follower = cluster.StartTool([.. Follow, .. Login]);
        await MarkAsync(cluster, follower, "after it");
        follower.Text.ShouldNotContain("new base");

        await cluster.Nodes[2].KillAsync();
        await follower.WaitForTextAsync("without node-3");
        await MarkAsync(cluster, follower, "without a node");
        Directory.Delete(cluster.Nodes[2].DataDirectory, recursive: true);
        await cluster.Nodes[2].RestartAsync();
        await follower.WaitForTextAsync("the log of node-3 does not continue its copy");
        await MarkAsync(cluster, follower, "with an empty node");

        NodeProcess joiner = cluster.Join(cluster.Nodes[0]);
        await Wait.UntilAsync("the join is staged", async () =>
            (await cluster.Nodes[0].Http.GetAsync("/cluster/changes")).Text.Contains(joiner.Name, StringComparison.Ordinal));
        await cluster.RunToolAsync(0, ["cluster", "commit", "--wait", .. Login]);
        await follower.WaitForTextAsync("the last base lacks node-4");
        await MarkAsync(cluster, follower, "with a fourth node");
        follower.Signal(Signals.Terminate);
        (await follower.WaitForExitAsync()).ShouldBe(0, follower.Text);
        output.WriteLine(follower.Text);

        output.WriteLine(await cluster.RunToolAsync(0, "backup", "verify", "backups", "--key-file", "keys"));
        (await cluster.RunToolAsync(2, ["restore", "backups", .. Login])).ShouldContain("--key-file");
        foreach ((string value, DateTimeOffset time) in _marks)
        {
            await cluster.RunToolAsync(0, ["restore", "backups", "--at", time.ToString("O"), "--key-file", "keys", .. Login]);
            (await cluster.Nodes[0].Http.GetAsync("/kv/b/k")).Texts.ShouldBe([value]);
        }

        // A node audits a follower once in each hour, and the test may run across the turn of one.
        cluster.Nodes.ShouldAllBe(node => AuditedCuts(node) <= 2);
        cluster.Nodes.Sum(AuditedCuts).ShouldBePositive();
        (await cluster.RunToolAsync(12, [.. Follow, "--ca", "certs/ca.crt"])).ShouldContain("log");
    });

    [Fact]
    public Task A_cluster_in_memory_is_refused() => ProcessCluster.RunAsync(
        output,
        new ClusterShape { Nodes = 1, Settings = ["--Store:Kind=memory", "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"] },
        async cluster => (await cluster.RunToolAsync(5, Follow)).ShouldContain("keeps its data in memory"));

    private static ClusterShape EncryptedShape() => new()
    {
        Settings = ["--Store:SegmentBytes=4194304", "--Store:EncryptionKeyFile=keys"],
        Prepare = static node => File.WriteAllText(
            Path.Combine(Path.GetDirectoryName(node.DataDirectory)!, "keys"), Convert.ToBase64String("the 32 bytes of a key for a test"u8)),
    };

    private static int AuditedCuts(NodeProcess node) => Directory.GetFiles(node.DataDirectory, "audit.log").SelectMany(File.ReadLines)
        .Count(line => line.Contains("continuous backup", StringComparison.Ordinal));

    // The times of the newest base's instants. Its last line may be incomplete.
    private static IEnumerable<DateTimeOffset> InstantsOf(ProcessCluster cluster) => Directory.GetDirectories(cluster.Work.Path, "backups")
        .SelectMany(Directory.GetDirectories).Order(StringComparer.Ordinal).TakeLast(1)
        .SelectMany(folder => Directory.GetFiles(folder, "instants")).SelectMany(path => File.ReadAllText(path).Split('\n').SkipLast(1))
        .Select(line => JsonElement.Parse(line[8..]).GetProperty("time").GetDateTimeOffset());

    /// <summary>Writes a value, and notes the time of an instant that has it.</summary>
    private async Task MarkAsync(ProcessCluster cluster, ChildProcess follower, string value)
    {
        (await cluster.Nodes[0].Http.PutAsync("/kv/b/k?lww=true", value)).Status.ShouldBe(204);
        DateTimeOffset written = DateTimeOffset.UtcNow;

        // The first later instant may be of a cut that was running.
        DateTimeOffset[] later = [];
        await Wait.UntilAsync($"an instant has '{value}'", () =>
        {
            follower.HasExited.ShouldBeFalse(follower.Text);
            later = [.. InstantsOf(cluster).Where(time => time > written)];
            return later.Length > 1;
        });
        _marks.Add((value, later[^1]));
    }
}
