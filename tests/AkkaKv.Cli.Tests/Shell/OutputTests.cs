using System.Diagnostics;
using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Shell;

/// <summary>Output that goes to a program that has ended, or to a full disk.</summary>
public sealed class OutputTests : IDisposable
{
    // More than a pipe holds, so that the tool writes until the other end is closed.
    private const int LargeValueBytes = 1 << 20;

    private readonly FakeStore _store = new();
    private readonly ScratchDirectory _scratch = new();

    public void Dispose()
    {
        _store.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task A_reader_that_ends_early_is_no_error()
    {
        string file = _scratch.Write("value", new byte[LargeValueBytes]);
        (await CliRun.AgainstAsync(_store, "put", "large", "--file", file)).Code.ShouldBe(ExitCode.Ok);

        using Process get = ToolProcess.Start("get", "large", "-e", _store.Url.ToString());
        get.StandardOutput.Close();

        (await get.StandardError.ReadToEndAsync()).ShouldBeEmpty();
        await get.WaitForExitAsync();
        get.ExitCode.ShouldBe(ExitCode.Ok);
    }

    [Fact]
    public async Task A_load_whose_output_is_not_read_stores_every_record()
    {
        string file = _scratch.Write("in.jsonl", string.Concat(Enumerable.Range(0, 100).Select(id => $"{{\"id\":\"{id}\"}}\n")));
        string acks = _scratch.File("acks");

        using Process load = ToolProcess.Start("load", file, "--key", "id", "--ack-log", acks, "-e", _store.Url.ToString());
        load.StandardOutput.Close();
        load.StandardError.Close();

        await load.WaitForExitAsync();
        load.ExitCode.ShouldBe(ExitCode.Ok);
        File.ReadAllLines(acks).Length.ShouldBe(100);
    }

    [FactExcept(Systems.Windows | Systems.MacOS, "needs /dev/full")]
    public async Task A_value_that_could_not_be_written_is_no_success()
    {
        (await CliRun.AgainstAsync(_store, "put", "k", "v")).Code.ShouldBe(ExitCode.Ok);

        using Process get = ToolProcess.StartRedirected("> /dev/full", "get", "k", "-e", _store.Url.ToString());

        (await get.StandardError.ReadToEndAsync()).ShouldBe("akkakv: No space left on device\n");
        await get.WaitForExitAsync();
        get.ExitCode.ShouldNotBe(ExitCode.Ok);
    }

    [FactExcept(Systems.Windows | Systems.MacOS, "needs /dev/full")]
    public async Task An_error_that_could_not_be_written_keeps_its_exit_code()
    {
        using Process get = ToolProcess.StartRedirected("2> /dev/full", "get", "missing", "-e", _store.Url.ToString());
        await get.WaitForExitAsync();
        get.ExitCode.ShouldBe(ExitCode.NotFound);
    }
}
