using System.Diagnostics;
using System.Globalization;
using System.IO.Pipelines;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Shell;

/// <summary>The tool as a process of its own, because signals end processes.</summary>
public sealed class SignalTests : IDisposable
{
    private readonly FakeStore _store = new();
    private readonly ScratchDirectory _scratch = new();

    public void Dispose()
    {
        _store.Dispose();
        _scratch.Dispose();
    }

    [FactExcept(Systems.Windows, "needs signals and poll")]
    public async Task A_load_that_is_terminated_reports_what_was_acknowledged_and_names_what_was_under_way()
    {
        using var underWay = new SemaphoreSlim(0);
        _store.Before = request =>
        {
            if (request.Method != "PUT" || !request.Path.EndsWith("slow", StringComparison.Ordinal))
                return null;
            underWay.Release();
            return FakeAnswer.Hang;
        };
        string file = _scratch.Write("in.jsonl", "{\"id\":\"a\"}\n{\"id\":\"slow\"}\n");
        string acks = _scratch.File("acks");

        using var load = ToolProcess.Start("load", file, "--key", "id", "-c", "1", "--ack-log", acks, "-e", _store.Url.ToString());
        await Task.WhenAny(underWay.WaitAsync(), load.WaitForExitAsync());
        await TerminateAsync(load);
        string output = await load.StandardOutput.ReadToEndAsync();
        await load.WaitForExitAsync();

        load.ExitCode.ShouldBe(ExitCode.Interrupted);
        output.ShouldContain("acknowledged   1");
        output.ShouldContain("failed         1 (of which 1 may have taken effect)");
        File.ReadAllText(acks).ShouldBe("a\n");
        File.ReadAllText(file + ".failed.jsonl").ShouldContain("\"key\":\"slow\",\"outcome\":\"indeterminate\"");
    }

    [FactExcept(Systems.Windows, "needs signals and poll")]
    public async Task A_watch_ends_when_its_reader_has_left()
    {
        _store.Before = _ => FakeAnswer.Json(200, """{"events":[{"kind":"put","bucket":"b","key":"k"}],"cursor":"c","missingNodes":[]}""");
        using var watch = ToolProcess.Start("watch", "-b", "b", "-e", _store.Url.ToString());
        (await watch.StandardOutput.ReadLineAsync()).ShouldBe("put k");
        watch.StandardOutput.Close();
        watch.WaitForExit(TimeSpan.FromMinutes(1));
        watch.Kill();
        await watch.WaitForExitAsync();
        watch.ExitCode.ShouldBe(ExitCode.Ok);
    }

    [Fact]
    public async Task A_stop_ends_the_wait_for_silent_input()
    {
        var pipe = new Pipe();
        using var stop = new CancellationTokenSource();
        Task<Exception?> reading = Task.Run<Exception?>(() => Record.Exception(() => TextSource.Open(pipe.Reader.AsStream(), stop: stop.Token)));
        await stop.CancelAsync();
        (await reading.WaitAsync(TimeSpan.FromMinutes(1))).ShouldBeAssignableTo<OperationCanceledException>();
        await pipe.Writer.CompleteAsync();
    }

    [TheoryExcept(Systems.Windows, "needs signals and poll")]
    [InlineData("repair", "GET /cluster/repair", "the repair continues in the cluster, and 'akkakv repair' joins it")]
    [InlineData("cluster commit --epoch 7 --wait", "GET /cluster/changes", "The change continues in the cluster: see 'akkakv cluster status'")]
    [InlineData("id next", "GET /ids/snowflake", "interrupted")]
    public async Task A_command_that_is_terminated_says_what_continues_without_it(string command, string lastRequest, string text)
    {
        using var underWay = new SemaphoreSlim(0);
        _store.Before = request =>
        {
            if ($"{request.Method} {request.Path}" == lastRequest)
            {
                underWay.Release();
                return FakeAnswer.Hang;
            }

            return request.Path switch
            {
                "/cluster/repair" => FakeAnswer.Json(202, RunningRepair),
                "/cluster/commit" => FakeAnswer.Json(200, """{"done":true,"detail":"begun","epoch":8}"""),
                _ => null,
            };
        };

        using var process = ToolProcess.Start([.. command.Split(' '), "-e", _store.Url.ToString()]);
        await Task.WhenAny(underWay.WaitAsync(), process.WaitForExitAsync());
        await TerminateAsync(process);
        string error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();

        process.ExitCode.ShouldBe(ExitCode.Interrupted, error);
        error.ShouldContain(text);
    }

    private const string RunningRepair = """
        {"state":"running","joined":false,"repair":{"startedAt":"2026-11-22T09:00:00Z","partitionsDone":1,"partitions":64,
        "differingKeys":0,"keysMoved":0,"bytesMoved":0,"damagedKeys":0,"waitingFor":""},"isComplete":true}
        """;

    private static async Task TerminateAsync(Process process)
    {
        using var kill = Process.Start("kill", ["-TERM", process.Id.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync();
    }
}
