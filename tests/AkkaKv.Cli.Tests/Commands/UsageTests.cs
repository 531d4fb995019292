using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Commands;

public sealed class UsageTests
{
    [Theory]
    [InlineData("put")]
    [InlineData("gat k")]
    [InlineData("get k --quorum maybe")]
    [InlineData("get k --timeout soon")]
    [InlineData("get k -o xml")]
    [InlineData("put k v --file f")]
    [InlineData("put k --file /nowhere/at/all")]
    [InlineData("put k v --context !!!")]
    [InlineData("put k v --context @/nowhere")]
    [InlineData("put k v --context abcd --replace")]
    [InlineData("put k")]
    [InlineData("get k -e not-a-url")]
    [InlineData("load")]
    [InlineData("load /nowhere --key id")]
    [InlineData("bench --read-share 2")]
    [InlineData("bench --target oracle")]
    public async Task What_can_not_be_meant_is_exit_code_2_and_says_why(string line)
    {
        var run = await CliRun.RunAsync(line.Split(' '));

        run.Code.ShouldBe(ExitCode.Usage, run.Error);
        run.Error.ShouldStartWith("akkakv: ");
        run.OutBytes.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("get k --qorum strict", "akkakv: --qorum is not an option. Did you mean --quorum?\n")]
    [InlineData("gat k", "akkakv: \"gat\" is not a command. Did you mean get?\n")]
    [InlineData("cluster stats", "akkakv: \"stats\" is not a command. Did you mean status?\n")]
    [InlineData("get k --n many", "akkakv: --n must be a whole number in range; found \"many\".\n")]
    [InlineData("get k --bucket", "akkakv: --bucket must be followed by a value; found nothing.")]
    [InlineData("get k @l", "akkakv: \"@l\" is one argument too many.")]
    public async Task An_argument_that_is_wrong_is_named_with_what_was_likely_meant(string line, string error) =>
        (await CliRun.RunAsync(line.Split(' '))).Error.ShouldStartWith(error);

    [Fact]
    public async Task Endpoints_come_from_the_environment_and_flags_win()
    {
        using var store = new FakeStore();
        using var closed = new ClosedPort();

        var byVariable = await CliRun.RunAsync(["put", "k", "v"], environment: name => name == "AKKAKV_ENDPOINTS" ? $"{closed.Url},{store.Url}" : null);
        var byFlag = await CliRun.RunAsync(["get", "k", "-e", store.Url.ToString()], environment: name => name == "AKKAKV_ENDPOINTS" ? closed.Url.ToString() : null);

        byVariable.Code.ShouldBe(ExitCode.Ok, byVariable.Error);
        byFlag.Out.ShouldBe("v");
    }

    [Fact]
    public async Task A_cluster_that_is_not_there_is_exit_code_5()
    {
        using var closed = new ClosedPort();

        var get = await CliRun.RunAsync(["get", "k", "-e", closed.Url.ToString()]);
        var status = await CliRun.RunAsync(["status", "-e", closed.Url.ToString()]);

        get.Code.ShouldBe(ExitCode.Unavailable);
        get.Error.ShouldContain("no connection to " + closed.Url);
        status.Code.ShouldBe(ExitCode.Unavailable);
    }
}
