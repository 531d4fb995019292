using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Syncing;

/// <summary>Every sync of one audit file fails.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class AuditSyncTests(ITestOutputHelper output)
{
    private const string AuditFile = "node-1/audit.log.refused";
    private const string OlderEvent = "{}\n";

    private static readonly ClusterShape Failing = new()
    {
        Nodes = 1,
        Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"],
        Wrapper = static (_, work) =>
        [
            "strace", "-f", "--seccomp-bpf", "-o", "/dev/null", "-P", work.Of(AuditFile),
            "-e", "trace=fsync", "-e", "inject=fsync:error=EIO", "--",
        ],
    };

    [StraceFact]
    public Task The_node_warns_and_its_retries_do_not_fill_the_file() => ProcessCluster.RunAsync(output, Failing, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        await File.WriteAllTextAsync(cluster.Work.Of(AuditFile), OlderEvent);
        using var browser = new HttpClient { BaseAddress = node.Url, DefaultRequestHeaders = { { "Origin", "https://example.com" } } };

        using HttpResponseMessage refusal = await browser.DeleteAsync(new Uri("/kv/carts/alice", UriKind.Relative));

        ((int)refusal.StatusCode).ShouldBe(403);
        await Wait.UntilAsync("the node warns", () => node.Text.Contains("audit.log.refused cannot be synced", StringComparison.Ordinal));
        (await node.EndInputAsync()).ShouldBe(0);
        (await File.ReadAllTextAsync(cluster.Work.Of(AuditFile))).ShouldBe(OlderEvent);
    });
}
