using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Backup;

public sealed class MissingRoutesTests
{
    [Fact]
    public async Task A_backup_of_a_program_without_the_routes_names_the_missing_call()
    {
        using var program = new FakeNode(static _ => new FakeAnswer(404, []));

        CliRun run = await CliRun.RunAsync(["backup", "create", "--to", Path.Combine(Path.GetTempPath(), "never-written"), "-e", $"{program.Url}"]);

        run.Code.ShouldBe(ExitCode.Refused);
        run.Error.ShouldContain("MapAkkaKv");
        run.Error.ShouldNotContain("invalid-metadata");
    }
}
