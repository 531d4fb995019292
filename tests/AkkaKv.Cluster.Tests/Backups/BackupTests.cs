using System.Collections.Concurrent;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Refusals;
using AkkaKv.Fakes;

namespace AkkaKv.Cluster.Tests.Backups;

/// <summary>Backups and exports by the command line, from real nodes and into them.</summary>
public sealed class BackupTests(ITestOutputHelper output) : IDisposable
{
    private const int Usage = 2;
    private const int Incomplete = 7;
    private const int Damaged = 10;
    private const int Interrupted = 130;
    private const string RefusedLine = """{"bucket":"b","key":"k","siblings":[{"value":"","contentType":"a\r\nX: y"}]}""";

    private static readonly ClusterShape Small = new() { Settings = ["--Store:SegmentBytes=1048576", "--Limits:ValueBytesMax=65536"] };

    private readonly TempDirectory _work = new();
    private readonly ConcurrentQueue<string> _acknowledged = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_backup_under_load_restores_every_earlier_write_to_three_nodes_and_to_five()
    {
        string[] before = [];
        await ProcessCluster.RunAsync(output, Small with { Nodes = 4 }, async cluster =>
        {
            await WriteSpecialKeysAsync(cluster);
            using var stop = new CancellationTokenSource();
            Task load = Task.WhenAll(cluster.Nodes.Select(node => WriteAsync(node, stop.Token)));
            await Wait.UntilAsync("logs are compacted", async () => await Settling.FactAsync(cluster.Nodes[0], "compactions") > 1);
            (await Settling.FactAsync(cluster.Nodes[0], "isCompactionFailing")).ShouldBe(0);
            await RunAsync(cluster, "backup create --to backups");
            before = [.. _acknowledged];
            before.ShouldNotBeEmpty();
            string second = await RunAsync(cluster, "backup create --to backups");
            await stop.CancelAsync();
            await load;
            second.ShouldMatch("; [1-9][0-9,]+ are shared with the previous backup");
        });

        // The second backup does not depend on the first.
        Directory.Delete(Directory.GetDirectories(_work.Of("backups")).Min()!, recursive: true);
        foreach (int nodes in new[] { 3, 5 })
        {
            await ProcessCluster.RunAsync(output, Small with { Nodes = nodes }, async cluster =>
            {
                (await RunAsync(cluster, "restore backups")).ShouldNotContain("warning");
                await CheckSpecialKeysAsync(cluster);
                foreach (string key in before)
                    (await cluster.Nodes[^1].Http.GetAsync("/kv/load/" + key)).Texts.ShouldBe([key]);
                output.WriteLine($"{before.Length} acknowledged writes are on {nodes} nodes");
            });
        }
    }

    [Fact]
    public Task A_backup_and_an_export_undo_later_writes_in_the_same_cluster() =>
        ProcessCluster.RunAsync(output, Small with { HasLongTimeout = true }, async cluster =>
    {
        KvHttp http = cluster.Nodes[0].Http;
        await WriteSpecialKeysAsync(cluster);
        await RunAsync(cluster, "backup create --to backups");
        (await RunAsync(cluster, "backup list backups")).ShouldContain("3 of 3");
        await RunAsync(cluster, "repair");
        await Wait.UntilAsync("the repair's scrub has ended", async () => await Settling.FactAsync(cluster.Nodes[0], "scrubs") == 1);
        await cluster.Nodes[2].KillAsync();
        (await RunAsync(cluster, "export all.jsonl")).ShouldContain("exported 22 keys");
        (await RunAsync(cluster, "import all.jsonl.partial", Usage)).ShouldContain("unfinished export");
        (await RunAsync(cluster, "backup create --to others --without node-3")).ShouldContain("lacks the writes that only node-3 had");

        await SpoilAsync(http);
        await File.AppendAllTextAsync(_work.Of("all.jsonl"), RefusedLine);
        (await RunAsync(cluster, "import all.jsonl --partial", Incomplete)).ShouldContain("imported 22 keys; 1 failed");
        await CheckSpecialKeysAsync(cluster);

        await File.WriteAllLinesAsync(_work.Of("few.jsonl"), [LineOf("first"), LineOf("left"), LineOf("left"), "invalid"]);
        (await RunAsync(cluster, "import few.jsonl", Usage)).ShouldContain("Nothing was imported");
        (await http.GetAsync("/kv/b/first")).Status.ShouldBe(404);
        await File.WriteAllLinesAsync(_work.Of("few.jsonl"), [LineOf("left")]);
        await RunAsync(cluster, "import few.jsonl");

        await SpoilAsync(http);
        (await http.PutAsync("/kv/special/deleted", "again")).Status.ShouldBe(204);
        string file = Path.Combine(Directory.GetDirectories(_work.Of("backups")).Single(), "node-1", "segment-0000000001.log");
        FileDamage.Flip(file, offset: 100);
        (await RunAsync(cluster, "backup verify backups", Damaged)).ShouldContain("segment-0000000001.log");
        (await RunAsync(cluster, "restore backups", Damaged)).ShouldContain("--without node-1");
        (await RunAsync(cluster, "restore backups --without node-1 --resume 1", Usage)).ShouldContain("must be a position");
        (await RunAsync(cluster, "restore backups --without node-1 --without node-2 --delete-others", Usage)).ShouldContain("may lack keys");
        (await RunAsync(cluster, "restore backups --without node-1 --delete-others")).ShouldContain("2 others were deleted");
        await CheckSpecialKeysAsync(cluster);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task An_interrupted_backup_or_export_leaves_no_result_and_can_be_completed() => ProcessCluster.RunAsync(output, Small, async cluster =>
    {
        await WriteSpecialKeysAsync(cluster);
        using var proxy = new NodeProxy(cluster.Nodes[0].Url);
        (await InterruptAsync(proxy, "backup create --to backups", ReadsLog, Signals.Terminate)).Code.ShouldBe(Interrupted);
        Directory.GetDirectories(_work.Of("backups")).ShouldBeEmpty();
        proxy.Server.Requests.ShouldContain(request => request.Method == "DELETE", "the checkpoint is closed");

        // The HTTP handler repeats up to three of these reads by itself.
        int reads = 0;
        proxy.Before = request => ReadsLog(request) && Interlocked.Increment(ref reads) <= 5 ? FakeAnswer.Abort : null;
        (await RunAsync(cluster, "backup create --to backups", endpoint: proxy.Server.Url)).ShouldContain("is verified");
        reads.ShouldBeGreaterThan(5);

        await InterruptAsync(proxy, "export all.jsonl --key-by-key", static request => request.Query == "cursor=8000000000000000", Signals.Kill);
        File.Exists(_work.Of("all.jsonl")).ShouldBeFalse();
        await File.AppendAllTextAsync(_work.Of("all.jsonl.partial"), "half of a line");
        proxy.Server.Requests.Clear();
        (await RunAsync(cluster, "export all.jsonl --key-by-key --resume", endpoint: proxy.Server.Url)).ShouldContain("exported 22 keys");
        proxy.Server.Requests.ShouldNotContain(request => request.Query == "cursor=0000000000000000");
        await SpoilAsync(cluster.Nodes[0].Http);
        (await RunAsync(cluster, "import all.jsonl")).ShouldContain("imported 22 keys");
        await CheckSpecialKeysAsync(cluster);

        static bool ReadsLog(FakeRequest request) => request.Path.Contains(".log/", StringComparison.Ordinal);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task An_interrupted_restore_of_a_bucket_continues_only_with_its_own_backup() => ProcessCluster.RunAsync(output, Small, async cluster =>
    {
        // A batch has 70 of these values.
        string value = new('v', 60_000);
        string[] paths = [.. Enumerable.Range(0, 80).Select(number => $"/kv/many/{number}")];
        KvHttp http = cluster.Nodes[0].Http;
        await WriteSpecialKeysAsync(cluster);
        foreach (string path in paths)
            (await http.PutAsync(path, value)).Status.ShouldBe(204);
        await RunAsync(cluster, "backup create --to backups");
        string backup = Path.GetRelativePath(_work.Path, Directory.GetDirectories(_work.Of("backups")).Single());
        foreach (string path in (string[])[.. paths, "/kv/many/later", "/kv/other/later"])
            (await http.PutAsync(path + "?lww=true&w=3", "spoiled")).Status.ShouldBe(204);
        await RunAsync(cluster, "backup create --to backups");

        using var proxy = new NodeProxy(cluster.Nodes[0].Url);
        string restore = $"restore {backup} -b many --delete-others";
        string resume = ResumeIn((await InterruptAsync(proxy, restore, _ => WrittenKeys() > 70, Signals.Terminate)).Text);
        (await RunAsync(cluster, $"restore backups -b many {resume}", Usage)).ShouldContain("wrote other keys");
        (await RunAsync(cluster, $"{restore} {resume}")).ShouldContain("restored 10 keys; 0 failed; 0 had expired; 1 others were deleted");

        foreach (string path in paths)
            (await http.GetAsync(path)).Texts.ShouldBe([value]);
        ((await http.GetAsync("/kv/many/later")).Status, (await http.GetAsync("/kv/other/later")).Status).ShouldBe((404, 200));

        int WrittenKeys() => proxy.Server.Requests.Where(request => request.Method == "PUT").DistinctBy(request => request.Path).Count();
    });

    private static string ResumeIn(string text) => Regex.Matches(text, @"--resume \S+").ShouldHaveSingleItem(text).Value;

    [Fact]
    [UnsupportedOSPlatform("windows")]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_node_that_was_plain_leaves_no_plaintext_and_its_backup_needs_the_key() =>
        ProcessCluster.RunAsync(output, StartTests.SingleNode, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        string[] paths = ["/kv/b/k", "/kv/strong:b/k"];
        foreach (string path in paths)
            await Wait.UntilAsync($"{path} is written", async () => (await node.Http.PutAsync(path, "confidential")).Status == 204);
        await RunAsync(cluster, "store key create keys");
        await node.TerminateAsync();
        HasPlaintext(node.DataDirectory).ShouldBeTrue();
        File.SetUnixFileMode(node.DataDirectory, File.GetUnixFileMode(node.DataDirectory) | UnixFileMode.OtherRead);
        string[] plain = [.. node.Arguments];
        string keyFile = $"--Store:EncryptionKeyFile={_work.Of("keys")}";
        node.Arguments = [.. plain, keyFile, "--Security:Authentication=true"];
        await node.RestartAsync();
        await Wait.UntilAsync("the first user exists", () => node.Text.Contains("admin.token", StringComparison.Ordinal));
        await node.TerminateAsync();
        node.Arguments = [.. plain, keyFile];
        await node.RestartAsync();
        await Wait.UntilAsync("the log is encrypted", async () => await Settling.FactAsync(node, "encryptionOlderKeys") == 0);

        (await RunAsync(cluster, "backup create --to backups")).ShouldContain("a restore needs key");
        foreach (string path in paths)
            await Wait.UntilAsync($"{path} is deleted", async () => (await node.Http.DeleteAsync(path, null)).Status == 204);
        (await RunAsync(cluster, "restore backups", Usage)).ShouldContain("Add --key-file");
        (await RunAsync(cluster, "restore backups --key-file keys", Usage)).ShouldContain("--skip users");
        await RunAsync(cluster, "restore backups --key-file keys --skip users");
        foreach (string path in paths)
            (await node.Http.GetAsync(path)).Texts.ShouldBe(["confidential"]);
        (await RunAsync(cluster, "export all.jsonl", Usage)).ShouldMatch("Add --key-file.*--key-by-key");
        await RunAsync(cluster, "export all.jsonl --key-file keys");
        await node.TerminateAsync();
        (HasPlaintext(node.DataDirectory) || HasPlaintext(_work.Of("backups"))).ShouldBeFalse();
        Directory.GetFileSystemEntries(_work.Path, "*", SearchOption.AllDirectories).Append(node.DataDirectory)
            .ShouldAllBe(path => (File.GetUnixFileMode(path) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) == UnixFileMode.None);

        await RefusedAsync(node, [.. plain, "--repair-damaged"], "Set Store:EncryptionKeyFile");
        await RefusedAsync(node, [.. plain, keyFile, "--Akka:Hints=sqlite"], "hints in a database are not encrypted");
    });

    private static async Task RefusedAsync(NodeProcess node, string[] arguments, string message)
    {
        node.Arguments = arguments;
        node.Start();
        (await node.Life.WaitForExitAsync()).ShouldNotBe(0);
        node.Life.Text.ShouldContain(message);
    }

    private static bool HasPlaintext(string directory) => Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
        .Any(static path => File.ReadAllBytes(path).AsSpan().IndexOf("confidential"u8) >= 0);

    private static string[] CommandOf(string arguments, Uri endpoint) =>
        [Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments.Split(' '), "--endpoint", endpoint.ToString()];

    private static string LineOf(string key) => $$"""{"bucket":"b","key":"{{key}}","siblings":[{"value":"dg=="}]}""";

    private static async Task SpoilAsync(KvHttp http)
    {
        (await http.PutAsync("/kv/special/siblings?lww=true", "by mistake")).Status.ShouldBe(204);
        (await http.DeleteAsync("/kv/special/%FF", null)).Status.ShouldBe(204);
    }

    private static async Task WriteSpecialKeysAsync(ProcessCluster cluster)
    {
        KvHttp http = cluster.Nodes[0].Http;
        await cluster.Nodes[0].WaitFoundedAsync();
        // They fill a segment that is never compacted.
        for (int number = 0; number < 10 * (cluster.Nodes.Count - 1); number++)
            (await http.PutAsync($"/kv/large/{number}", new string('x', 60_000))).Status.ShouldBe(204);
        (await http.PutAsync("/kv/special/siblings", "milk")).Status.ShouldBe(204);
        (await http.PutAsync("/kv/special/siblings?ttl=1h", "bread")).Status.ShouldBe(204);
        (await http.PutAsync("/kv/special/%FF", [0, 0xff], "image/x-test", null)).Status.ShouldBe(204);
        (await http.DeleteAsync("/kv/special/deleted", (await http.PutAsync("/kv/special/deleted", "gone")).Context)).Status.ShouldBe(204);
    }

    private static async Task CheckSpecialKeysAsync(ProcessCluster cluster)
    {
        KvHttp http = cluster.Nodes[1].Http;
        KvAnswer siblings = await http.GetAsync("/kv/special/siblings");
        siblings.Texts.ShouldBe(["bread", "milk"]);
        siblings.Json.GetProperty("siblings").EnumerateArray()
            .Count(one => one.TryGetProperty("expiresAt", out JsonElement end) && end.ValueKind == JsonValueKind.String).ShouldBe(1);
        KvAnswer binary = await http.GetAsync("/kv/special/%FF");
        binary.Body.ShouldBe([0, 0xff]);
        binary.ContentType.ShouldBe("image/x-test");
        (await http.GetAsync("/kv/special/deleted")).Status.ShouldBe(404);
    }

    // New keys, and garbage that keeps the compaction busy.
    private async Task WriteAsync(NodeProcess node, CancellationToken stop)
    {
        for (int number = 0; !stop.IsCancellationRequested; number++)
        {
            string key = $"{node.Name}-{number}";
            if ((await node.Http.PutAsync("/kv/load/" + key, key)).Status == 204)
                _acknowledged.Enqueue(key);
            await node.Http.PutAsync($"/kv/garbage/{node.Name}?lww=true", new string('g', 30_000));
        }
    }

    /// <summary>Sends the signal while the command waits for a response, and returns the exit code and the output.</summary>
    private async Task<(int Code, string Text)> InterruptAsync(NodeProxy proxy, string arguments, Func<FakeRequest, bool> hangs, int signal)
    {
        proxy.Before = request => hangs(request) ? FakeAnswer.Hang : null;
        await using var command = ChildProcess.Start(CommandOf(arguments, proxy.Server.Url), _work.Path);
        await Wait.UntilAsync($"'{arguments}' hangs", () => proxy.Server.Requests.Any(hangs) || command.HasExited);
        command.HasExited.ShouldBeFalse(command.Text);
        command.Signal(signal);
        int code = await command.WaitForExitAsync();
        proxy.Before = static _ => null;
        return (code, command.Text);
    }

    private async Task<string> RunAsync(ProcessCluster cluster, string arguments, int expected = 0, Uri? endpoint = null)
    {
        (int code, string text) = await ChildProcess.RunAsync(CommandOf(arguments, endpoint ?? cluster.Nodes[0].Url), _work.Path);
        output.WriteLine($"$ akkakv {arguments}\n{text}");
        code.ShouldBe(expected, text);
        return text;
    }
}
