using AkkaKv.Cli.Output;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Output;

public sealed class TerminalOutputTests : IDisposable
{
    private readonly FakeStore _store = new();
    private readonly StringWriter _screen = new();

    public void Dispose()
    {
        _store.Dispose();
        _screen.Dispose();
    }

    [Theory]
    [InlineData("status")]
    [InlineData("status -o wide")]
    [InlineData("ring --partitions")]
    [InlineData("where k")]
    [InlineData("tombstones")]
    [InlineData("id layout")]
    public async Task A_report_fits_the_terminal(string command)
    {
        foreach (int columns in new[] { 40, 80, 160 })
            (await RunAsync(command, columns)).Split('\n').ShouldAllBe(line => line.Length <= columns);
    }

    [Fact]
    public async Task Status_has_one_line_for_a_node_and_uses_a_wider_terminal()
    {
        (await RunAsync("status", 80)).ShouldMatch(@"^NODE .*\nnode-1 \* .*reachable +yes .* 7\n\(2 more columns with -o wide\)\n");
        (await RunAsync("status", 160)).ShouldMatch(@"^NODE .* WEIGHT .*\nnode-1 .*\n1 of 1 nodes");
        (await RunAsync("status -o wide", 80)).ShouldMatch(@"\nWEIGHT +1\n");
    }

    [Theory]
    [InlineData("TERM", "xterm", true)]
    [InlineData("TERM", "dumb", false)]
    [InlineData("NO_COLOR", "1", false)]
    public async Task Colours_show_the_state_unless_they_are_turned_off(string variable, string value, bool hasColour)
    {
        _store.Before = request => request.Path == "/ready"
            ? FakeAnswer.Json(503, """{"node":"node-1","ready":false,"reasons":[],"warnings":["\u001b[2Jlate"],"store":{}}""")
            : null;

        string status = await RunAsync("status", 80, name => name == variable ? value : null);

        foreach (string coloured in new[] { "\e", "\e[32mreachable\e[0m", "\e[31mno\e[0m", "\e[33m! node-1: \\u001b[2Jlate\e[0m" })
            status.Contains(coloured, StringComparison.Ordinal).ShouldBe(hasColour, status);
    }

    [Fact]
    public void A_table_fits_any_width_and_keeps_every_word_of_its_required_columns()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            int width = random.Next(30, 161);
            string[] columns = [.. Enumerable.Range(0, random.Next(1, 12)).Select(at => $"C{at}")];
            string[] cells =
                [.. columns.Select(_ => string.Join(' ', Enumerable.Range(0, random.Next(7)).Select(_ => $"鍵{random.Next()}")))];
            int required = random.Next(1, columns.Length + 1);
            _screen.GetStringBuilder().Clear();

            TablePrinter.ForOut(CliRun.TerminalOf(_screen, width)).Print(columns, [cells], columns[required..]);

            string text = _screen.ToString().ReplaceLineEndings("\n");
            text.Split('\n').Max(line => line.Length + line.Count(one => one == '鍵')).ShouldBeLessThanOrEqualTo(width, $"seed {seed}");
            cells[..required].SelectMany(cell => cell.Split(' ')).Except(text.Split(' ', '\n')).ShouldBeEmpty($"seed {seed}");
        }
    }

    [Fact]
    public void A_quoted_command_is_not_wrapped()
    {
        TextPrinter.ForOut(CliRun.TerminalOf(_screen, 30))
            .WriteLine("The node's log is new. Run 'akkakv repair --node node-1234'. Then wait.");
        _screen.ToString().ReplaceLineEndings("\n").ShouldBe("The node's log is new. Run\n  'akkakv repair --node node-1234'.\n  Then wait.\n");
    }

    [Fact]
    public void A_line_of_progress_never_wraps()
    {
        TextPrinter.ForError(CliRun.TerminalOf(_screen, 10)).ReplaceLine("12\nof 256 partitions");
        _screen.ToString().ShouldBe("\r\e[K12\\nof 2…");
    }

    private async Task<string> RunAsync(string command, int columns, Func<string, string?>? variables = null)
    {
        CliRun run = await CliRun.RunAsync(
            $"{command} -e {_store.Url}".Split(' '), environment: variables ?? CliRun.NoColour, adjust: CliRun.Window(columns));
        run.Code.ShouldBe(0, run.Error);
        return run.Out;
    }
}
