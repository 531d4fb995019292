using AkkaKv.Cli.Shell;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Shell;

public sealed class ChildProgramTests
{
    [FactExcept(Systems.Linux | Systems.MacOS, "needs cmd.exe")]
    public async Task A_batch_file_is_found_without_its_extension_and_its_arguments_stay_text()
    {
        using var scratch = new ScratchDirectory();
        scratch.Write("a job.cmd", "@if \"%~1\"==\"a&b\" exit %TOKEN%\r\n");

        using var program = new ChildProgram([scratch.File("a job"), "a&b"], "TOKEN", "7", []);

        (await program.WaitAsync(TimeProvider.System, default, default)).ShouldBe(7);
    }

    [Theory]
    [InlineData("%PATH%")]
    [InlineData("a\"b")]
    [InlineData("a\nb")]
    public void An_argument_that_cmd_would_interpret_is_refused(string argument) =>
        Should.Throw<UsageException>(() => ProgramSearch.BatchLineOf(["job.cmd", argument])).Message.ShouldContain("batch file");
}
