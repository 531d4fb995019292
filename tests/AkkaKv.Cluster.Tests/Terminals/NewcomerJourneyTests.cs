using System.Text.RegularExpressions;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Terminals;

/// <summary>Types into terminals of 80 × 24, and follows the advice on their screens. It records journey.md.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NewcomerJourneyTests : IDisposable
{
    private const string RewriteVariable = "AKKAKV_REWRITE_JOURNEY";
    private const string LogLine = @"(?m)^\d{4}-\d\d-\d\dT.*\n?";

    private readonly Recording _recording = new();
    private readonly HttpClient _http = KvHttp.NewClient();
    private readonly int _httpPort = FreePorts.TakeRow(4);
    private readonly int _peerPort = FreePorts.TakeRow(4);
    private Tmux _tmux = null!;
    private TmuxPane _user = null!;

    private string Url => $"http://127.0.0.1:{_httpPort}";

    private KvHttp Node => new(_http, new Uri(Url));

    public void Dispose() => _http.Dispose();

    [ToolFact("tmux -V")]
    public Task A_newcomer_resolves_a_conflict_survives_a_dead_node_and_grows_the_cluster() => Tmux.RunAsync(async tmux =>
    {
        (_tmux, _user) = (tmux, await tmux.OpenAsync("user"));

        // On a loaded machine, a request may need more than its default time.
        await _user.RunAsync("""akkakv() { case $1 in get|put) set -- "$@" --timeout 30s;; esac; command akkakv "$@"; }""");
        TmuxPane launcher = await StartAsync();
        await ResolveAConflictAsync();
        await LoseANodeAsync(launcher);
        await GrowAsync();
        await DiagnoseAsync();
        CompareWithThePage();
    });

    private static async Task<string> FindAsync(TmuxPane pane, string pattern) =>
        Regex.Match(Recording.Plain(await pane.WaitForAsync(pattern)), pattern, RegexOptions.Multiline).Value;

    private async Task<TmuxPane> StartAsync()
    {
        TmuxPane launcher = await _tmux.OpenAsync("launcher");
        await launcher.StartAsync($"akkakv-server --http-port {_httpPort} --peer-port {_peerPort}");
        Record("Start three nodes", await launcher.WaitForAsync("Stop with Ctrl-C"));

        // A node is ready before it reaches all others.
        await Wait.UntilAsync(
            "3 nodes write", async () => (await Node.PutAsync("/kv/demo/greeting?w=3&quorum=strict&lww=true", "hello")).Status == 204);
        await ShowAsync(
            "Look at them from a second terminal", "3 of 3 nodes are ready", $"akkakv profile set default -e {Url}", "akkakv status");
        (await _user.ColouredAsync()).ShouldContain("\e[32mreachable");
        return launcher;
    }

    private async Task ResolveAConflictAsync()
    {
        await _user.ClearAsync();
        await _user.RunAsync("akkakv put colour red");
        await _user.RunAsync("akkakv put colour blue");
        await _user.RunAsync("akkakv get colour", exitCode: 3);
        RecordFitting("Put a key twice, which makes a conflict", await _user.WaitForAsync(@"(?s)VALUE(?=.* red$)(?=.* blue$)"));
        string advice = await FindAsync(_user, "akkakv put colour VALUE .*");
        await ShowAsync("Resolve it", "^purple$", advice.Replace("VALUE", "purple", StringComparison.Ordinal), "akkakv get colour");
    }

    private async Task LoseANodeAsync(TmuxPane launcher)
    {
        await _user.ClearAsync();
        await _user.RunAsync("kill -9 " + await FindAsync(launcher, @"(?<=^  node-3 .* pid )\d+"));
        await Wait.UntilAsync("node-1 misses node-3", async () =>
            (await Node.GetAsync("/cluster/members")).Text.Contains("disconnected", StringComparison.Ordinal));
        await _user.RunAsync("akkakv put size large");
        RecordFitting("Kill a node, and keep writing", await _user.ColouredAsync());
        await _user.StartAsync("akkakv status --watch --interval 500ms");
        string screen = await _user.WaitForAsync(@"^node-3 .*disconnected +no answer +[1-9](?s:.*)2 of 3 nodes are ready");
        screen.ShouldContain("\e[31mdisconnected");
        RecordFitting("See it with status --watch: a hint waits for the node", screen);

        TmuxPane third = await _tmux.OpenAsync("third");
        await third.StartAsync(await FindAsync(launcher, @"(?<=To restart it.*\n\n  ).*(?=\n|\z)"));
        screen = await _user.WaitForAsync(@"^node-3 .* reachable +yes +0\b(?s:.*)3 of 3 nodes are ready");
        Record("Restart it with the command that the first terminal shows", await third.ColouredAsync());
        RecordFitting("The node is back, and has received the hint", screen);
        await _user.TypeAsync("\x03");
        (await _user.ExitCodeAsync()).ShouldBe(130);
        (await _user.TextAsync()).ShouldStartWith("$ kill -9");
    }

    private async Task GrowAsync()
    {
        TmuxPane fourth = await _tmux.OpenAsync("fourth");
        await fourth.StartAsync($"akkakv-server --node node-4 --join {Url} "
            + $"--member name=node-4,endpoint=127.0.0.1:{_peerPort + 3},http=http://127.0.0.1:{_httpPort + 3}");
        await Wait.UntilAsync("the join is staged", async () =>
            await Node.GetAsync("/cluster/plan") is { Status: 200 } plan && plan.Text.Contains("node-4", StringComparison.Ordinal));
        Record("Start a fourth node", await fourth.ColouredAsync());
        await ShowAsync("Review the plan", "staged: node-4 joins", "akkakv cluster plan");
        string advice = await FindAsync(_user, @"akkakv cluster commit --epoch \d+");
        await ShowAsync("Commit it", "^node-4 .* member", advice + " --wait", "akkakv cluster status");
    }

    private async Task DiagnoseAsync()
    {
        await ShowAsync("Collect the facts for a bug report", "Wrote report.json", "akkakv doctor --to report.json");
        string report = File.ReadAllText(_tmux.Work.Of("report.json"));
        report.ShouldContain("liveBytes");
        report.ShouldNotContain("colour");

        TmuxPane load = await _tmux.OpenAsync("load");
        await load.StartAsync("akkakv bench -b carts --rate 300 --connections 2 --keys 3 --duration 5m");
        await _user.StartAsync("akkakv top --interval 1s");
        RecordFitting("Watch a load with top", await _user.WaitForAsync(@"(?s)4 of 4 nodes.*^http get +[1-9].*^carts/"));
        await _user.TypeAsync("q");
        (await _user.ExitCodeAsync()).ShouldBe(0);
    }

    // Only the last command is repeated, because a report of a loaded machine may lack a node.
    private async Task ShowAsync(string caption, string expected, params string[] commands)
    {
        await _user.ClearAsync();
        foreach (string command in commands)
            await _user.RunAsync(command);
        await Wait.UntilAsync($"the screen shows {expected}", async () =>
        {
            if (Regex.IsMatch(await _user.TextAsync(), expected, RegexOptions.Multiline))
                return true;
            await _user.RunAsync(commands[^1]);
            return false;
        });
        RecordFitting(caption, await _user.ColouredAsync());
    }

    // A command to copy must stay on one line, however long it is.
    private void RecordFitting(string caption, string screen)
    {
        Recording.Plain(screen).Split('\n').Where(line => line.Length > Tmux.Columns && !Regex.IsMatch(line, "^[$ ']+akkakv "))
            .ShouldBeEmpty();
        Record(caption, screen);
    }

    private void Record(string caption, string screen) => _recording.Add(
        caption,
        Regex.Replace(Regex.Replace(screen, LogLine, ""), $@"\S+ exec {Regex.Escape(Programs.Server)}", "akkakv-server")
            .Replace(_tmux.Work.Path, "/tmp/demo", StringComparison.Ordinal));

    private void CompareWithThePage()
    {
        string page = Path.Combine(SourceTree.Root, "tests", "AkkaKv.Cluster.Tests", "Terminals", "journey.md");
        if (Environment.GetEnvironmentVariable(RewriteVariable) == "1")
        {
            File.WriteAllText(page, File.ReadAllText(page).Split("\n## ")[0] + _recording.Markdown());
            File.WriteAllText(Path.Combine(SourceTree.Root, "docs", "images", "terminal.svg"), _recording.Svg());
        }

        StepsOf(File.ReadAllText(page)).ShouldBe(StepsOf(_recording.Markdown()), $"Run this test with {RewriteVariable}=1.");

        static string[] StepsOf(string text) =>
            [.. Regex.Matches(text, @"(?m)^(?:## .*|\$ akkakv(?: [a-z]+)+)").Select(static step => step.Value).Distinct()];
    }
}
