using System.Net.ServerSentEvents;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Keys;

/// <summary>Watches on real nodes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class WatchTests(ITestOutputHelper output)
{
    [Fact]
    public Task Writes_through_all_nodes_reach_every_kind_of_watcher_and_a_restart_is_reported() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
        {
            using AkkaKvClient client = ClientOf(cluster.Nodes), last = ClientOf([cluster.Nodes[2]]);
            await using IAsyncEnumerator<KeyEvent> events = client.WatchAsync(new WatchQuery("b") { Prefix = "k"u8.ToArray() }).GetAsyncEnumerator();
            KeyEvent start = await NextAsync(events, _ => true);
            (start.Kind, start.MissingNodes.Count).ShouldBe((KeyEventKind.Progress, 0));

            await WriteEachKindAsync(cluster, last, events);
            await UseStreamAndCommandLineAsync(cluster, start.Cursor!);

            await cluster.Nodes[2].KillAsync();
            await NextAsync(events, one => one.MissingNodes is ["node-3"]);
            await Wait.UntilAsync("a write succeeds", async () => (await cluster.Nodes[0].Http.PutAsync("/kv/b/k-during", "v")).Status == 204);
            (await NextAsync(events)).Key!.NameText.ShouldBe("k-during");
            await cluster.Nodes[2].RestartAsync();
            await NextAsync(events, one => one.Kind == KeyEventKind.Lost);
            await cluster.WaitWholeAsync();
            await last.PutAsync(EntryKey.FromText("b", "k-after"), new PutRequest("v"u8.ToArray()));
            await NextAsync(events, one => one.Key?.NameText == "k-after");
        });

    [Fact]
    public Task The_command_line_explains_a_wrong_cursor() => ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        (int code, string text) = await ChildProcess.RunAsync(
            [Programs.Dotnet, "exec", Programs.CommandLineTool, "watch", "--cursor", "AAAA", "--endpoint", $"{cluster.Nodes[0].Url}"], cluster.Work.Path);

        code.ShouldBe(Cli.Shell.ExitCode.Refused, text);
        text.ShouldContain("Give --cursor the text that an earlier 'akkakv watch'");
        text.ShouldNotContain("--context");
    });

    private static AkkaKvClient ClientOf(IEnumerable<NodeProcess> nodes) =>
        new(new AkkaKvClientOptions { Endpoints = [.. nodes.Select(node => node.Url)] }, TimeProvider.System, new Random(1));

    private static async Task<KeyEvent> NextAsync(IAsyncEnumerator<KeyEvent> events, Func<KeyEvent, bool>? isWanted = null)
    {
        await Wait.UntilAsync("the event arrives", async () =>
            await events.MoveNextAsync() && (isWanted?.Invoke(events.Current) ?? events.Current.Kind != KeyEventKind.Progress));
        return events.Current;
    }

    private static async Task WriteEachKindAsync(ProcessCluster cluster, AkkaKvClient last, IAsyncEnumerator<KeyEvent> events)
    {
        var binary = new EntryKey("b", new byte[] { (byte)'k', 0xff });
        await cluster.Nodes[0].Http.PutAsync("/kv/b/other", "v");
        await cluster.Nodes[1].Http.PutAsync("/kv/other/k", "v");
        WriteReceipt put = (await last.PutAsync(binary, new PutRequest("v"u8.ToArray()))).Value;
        KeyEvent seen = await NextAsync(events);
        (seen.Kind, seen.Key, seen.Tag, seen.Context).ShouldBe((KeyEventKind.Put, binary, put.Tag, put.Context));

        await cluster.Nodes[1].Http.DeleteAsync("/kv/b/k%FF", $"{seen.Context}");
        (await NextAsync(events)).Kind.ShouldBe(KeyEventKind.Delete);
        (await last.GetAsync(binary)).Value.Found.ShouldBeFalse();
        await last.Bucket("b").Set("k-set").AddAsync("red");
        (await NextAsync(events)).Kind.ShouldBe(KeyEventKind.Update);
    }

    // Both resume on another node than the one that has made the cursor.
    private static async Task UseStreamAndCommandLineAsync(ProcessCluster cluster, string cursor)
    {
        using HttpClient http = KvHttp.NewClient();
        http.DefaultRequestHeaders.Add("Accept", "text/event-stream");
        http.DefaultRequestHeaders.Add("Last-Event-ID", cursor);
        using var patience = new CancellationTokenSource(Wait.Long);
        await using Stream stream = await http.GetStreamAsync(new Uri(cluster.Nodes[1].Url, "/watch/b?key=k-set"));
        SseItem<string> item = await SseParser.Create(stream).EnumerateAsync(patience.Token)
            .FirstAsync(one => !one.Data.Contains("progress", StringComparison.Ordinal));
        item.Data.ShouldStartWith("""{"kind":"update","bucket":"b","key":"k-set","context":""");

        string[] arguments = ["watch", "-b", "other", "--limit", "1", "--cursor", cursor, "--endpoint", $"{cluster.Nodes[2].Url}"];
        (int code, string text) = await ChildProcess.RunAsync([Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments], cluster.Work.Path);
        (code, text.Contains("put k", StringComparison.Ordinal)).ShouldBe((0, true), text);
        foreach (string invalid in (string[])["b?cursor=x", "b?wait=2m", "b?key=a&prefix=b", "strong:b?key=", "b?limit=1", "a%20b"])
            (await cluster.Nodes[0].Http.GetAsync($"/watch/{invalid}")).Status.ShouldBe(400, invalid);
    }
}
