using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Load;

/// <summary>A part of a load that fails ends the others, with its reason.</summary>
public sealed class LoadFaultTests : IDisposable
{
    private readonly FakeStore _store = new();
    private readonly ScratchDirectory _scratch = new();
    private FailureFile? _failures;

    public void Dispose()
    {
        _store.Dispose();
        _failures?.Dispose();
        _scratch.Dispose();
    }

    [TheoryExcept(Systems.Windows | Systems.MacOS, "needs /dev/full")]
    [InlineData("--failed")]
    [InlineData("--ack-log")]
    public Task A_full_destination_is_reported_before_anything_is_sent(string option) =>
        A_destination_that_takes_nothing_is_reported_before_anything_is_sent(option, "/dev/full", "No space left");

    [Theory]
    [InlineData("--failed", "missing/file", "cannot be written")]
    [InlineData("--ack-log", "missing/file", "cannot be written")]
    [InlineData("--ack-log", "in.jsonl", "must be different files")]
    public async Task A_destination_that_takes_nothing_is_reported_before_anything_is_sent(string option, string path, string reason)
    {
        string file = _scratch.Write("in.jsonl", "{\"id\":1}\n");

        var load = await CliRun.AgainstAsync(_store, "load", file, "--key", "id", option, _scratch.File(path));

        load.Code.ShouldBe(ExitCode.Usage);
        load.Error.ShouldContain(reason);
        _store.Node.Requests.ShouldBeEmpty();
        File.ReadAllText(file).ShouldBe("{\"id\":1}\n");
    }

    [FactExcept(Systems.Windows, "needs mkfifo")]
    public async Task A_destination_that_breaks_off_ends_the_load()
    {
        string pipe = _scratch.File("acks");
        using (var made = Process.Start("mkfifo", pipe))
            await made.WaitForExitAsync();
        string file = _scratch.Write("in.jsonl", string.Concat(Enumerable.Range(0, 50_000).Select(each => $"{{\"id\":\"k{each}\"}}\n")));

        // Each side of a pipe waits in its opening for the other side, so they need two threads.
        var load = Task.Run(() => CliRun.AgainstAsync(_store, "load", file, "--key", "id", "-c", "4", "--ack-log", pipe));
        using (var reader = new StreamReader(pipe))
            (await reader.ReadLineAsync()).ShouldNotBeNull();
        var ended = await load;

        ended.Code.ShouldBe(ExitCode.LoadIncomplete);
        ended.Error.ShouldContain("The load ended early (Broken pipe");
        ended.Out.ShouldContain("acknowledged");
        _store.KeyCount.ShouldBeLessThan(50_000);
    }

    [Fact]
    public async Task A_reader_that_fails_ends_the_load_and_every_record_read_is_accounted_for()
    {
        var counts = new LoadCounts();
        using var engine = Engine(counts);

        await engine.RunAsync(new Records(100, new IOException("disk error")), _ => Task.CompletedTask, CancellationToken.None);

        engine.Fault.ShouldNotBeNull().Message.ShouldBe("disk error");
        (counts.Acknowledged + counts.NotAttempted).ShouldBe(100);
    }

    [Fact]
    public async Task A_progress_that_can_not_be_shown_ends_the_load()
    {
        var counts = new LoadCounts();
        using var engine = Engine(counts);

        await engine.RunAsync(new Records(long.MaxValue, null), _ => throw new IOException("terminal is gone"), CancellationToken.None);

        engine.Fault.ShouldNotBeNull().Message.ShouldBe("terminal is gone");
        (counts.Acknowledged + counts.NotAttempted).ShouldBe(counts.LastLine);
    }

    [Fact]
    public async Task A_write_that_fails_unexpectedly_is_of_unknown_outcome_and_ends_the_load()
    {
        var counts = new LoadCounts();
        using var engine = Engine(counts, (_, _, _) => throw new InvalidOperationException("a bug"));

        await engine.RunAsync(new Records(long.MaxValue, null), _ => Task.CompletedTask, CancellationToken.None);

        engine.Fault.ShouldNotBeNull().Message.ShouldBe("a bug");
        counts.Indeterminate.ShouldBeInRange(1, 4);
        (counts.Failed + counts.NotAttempted).ShouldBe(counts.LastLine);
    }

    private static ValueTask<KvResult<WriteReceipt>> Acknowledge(EntryKey key, ReadOnlyMemory<byte> value, CancellationToken cancellation) =>
        ValueTask.FromResult<KvResult<WriteReceipt>>(new WriteReceipt("t", null, 1, null));

    private LoadEngine Engine(LoadCounts counts, RecordPut? put = null) => new(
        new LoadOptions { Bucket = "b", Concurrency = 4, GiveUpAfter = 10 },
        put ?? Acknowledge,
        counts,
        _failures = new FailureFile(_scratch.File("failed")),
        null,
        new ShortTime());

    private sealed class Records(long count, Exception? end) : IRecordReader
    {
        public IEnumerable<LoadItem> Read()
        {
            for (long line = 1; line <= count; line++)
                yield return new LoadItem(line, $"k{line}", default, default, null);
            if (end is not null)
                throw end;
        }
    }
}
