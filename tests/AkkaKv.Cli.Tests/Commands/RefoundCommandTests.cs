using System.Text.Json;
using AkkaKv.Api.Overview;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Commands;

public sealed class RefoundCommandTests
{
    [Theory]
    [InlineData("a,b", "c", 1, "The clock of a shows")]
    [InlineData("a,b", "c", -1, "The clock of a shows")]
    [InlineData("a", "b", 0, "b runs, but a does not reach it")]
    [InlineData("a,b,c", "d", 0, "The survivor c does not respond")]
    public async Task An_unsafe_plan_goes_to_no_node(string survivors, string lost, int hoursAhead, string expected)
    {
        int requests = 0;
        var plan = new RefoundPlan("new", survivors.Split(','), [lost], [], new byte[1])
        {
            MadeAt = DateTimeOffset.UtcNow.AddHours(hoursAhead),
        };
        using var a = new FakeNode(_ => StateOf("a"));
        using var b = new FakeNode(_ => StateOf("b"));

        CliRun run = await CliRun.RunAsync(["cluster", "refound", "--confirm", "new", "-e", $"{a.Url}", "-e", $"{b.Url}"]);

        run.Code.ShouldBe(ExitCode.Refused, run.Error);
        run.Error.ShouldContain(expected);
        requests.ShouldBe(2);

        FakeAnswer StateOf(string node)
        {
            Interlocked.Increment(ref requests);
            var state = new RefoundState(node, node, "old", 5, [], new byte[1], plan, null);
            return FakeAnswer.Json(200, JsonSerializer.Serialize(state, OverviewJson.Default.RefoundState));
        }
    }
}
