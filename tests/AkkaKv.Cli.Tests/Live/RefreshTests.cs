using System.Collections.Concurrent;
using AkkaKv.Cli.Live;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Live;

public sealed class RefreshTests : IDisposable
{
    private readonly FakeStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("status", "nodes are ready")]
    [InlineData("hints", "There are no hints")]
    [InlineData("tombstones", "DEAD")]
    [InlineData("ring", "balance")]
    [InlineData("where k", "ROLE")]
    public async Task A_pipe_gets_one_plain_report_after_the_other(string command, string text)
    {
        CliRun run = await WatchAsync(command + " --limit 3");

        run.Code.ShouldBe(ExitCode.Ok, run.Error);
        run.Out.AsSpan().Count(text).ShouldBe(3);
        run.Out.ShouldNotContain("\e");
    }

    [Fact]
    public async Task Json_has_nothing_between_its_documents()
    {
        string once = (await CliRun.AgainstAsync(_store, "ring", "-o", "json")).Out;
        (await WatchAsync("ring -o json --limit 2")).Out.ShouldBe(once + once);
    }

    [Fact]
    public async Task A_watch_outlasts_an_outage_and_ends_at_a_refused_login()
    {
        int requests = 0;
        _store.Before = _ => ++requests switch
        {
            1 => FakeAnswer.Problem(503, "not-ready", "not-attempted", retryable: false),
            2 => null,
            _ => new FakeAnswer(401, []),
        };

        CliRun run = await WatchAsync("ring", CliRun.Window(80));

        run.Code.ShouldBe(ExitCode.AccessDenied);
        run.Out.ShouldMatch(@"^\e\[\?1049h.*not-ready.*balance.*\e\[\?1049l$");
        run.Error.ShouldContain("akkakv login");
    }

    [Fact]
    public async Task A_watch_ends_when_its_reader_has_left() =>
        (await WatchAsync("ring --limit 3", terminal => terminal with { OutIsClosed = () => true }))
            .Out.AsSpan().Count("balance").ShouldBe(1);

    [Fact]
    public async Task Help_is_not_repeated() => (await WatchAsync("ring --limit 2 --help")).Out.AsSpan().Count("Usage:").ShouldBe(1);

    [Theory]
    [InlineData("status --interval 1s")]
    [InlineData("status --watch --interval 90d")]
    [InlineData("top --limit 0")]
    [InlineData("cluster commit --watch")]
    public async Task Invalid_options_are_refused(string line) => (await CliRun.RunAsync(line.Split(' '))).Code.ShouldBe(ExitCode.Usage);

    [Fact]
    public void A_long_report_scrolls_to_its_end()
    {
        using var output = new StringWriter();
        using var keys = new BlockingCollection<char>();
        using var screen = FullScreen.Open(CliRun.TerminalOf(output, rows: 4) with { OpenKeyboard = () => keys.Take }, default);
        screen.Show("title", "a\nb\nc\nd\ne\n".ReplaceLineEndings());

        foreach (char key in "   kq")
            keys.Add(key);

        screen.Closing.WaitHandle.WaitOne(TimeSpan.FromMinutes(1)).ShouldBeTrue();
        output.ToString().Split("title")[^1].ShouldMatch(@"Kc\e.*Kd\e.*lines 3-4 of 5");
    }

    private Task<CliRun> WatchAsync(string command, Func<Terminal, Terminal>? adjust = null) =>
        CliRun.RunAsync($"{command} --watch --interval 100ms -e {_store.Url}".Split(' '), adjust: adjust);
}
