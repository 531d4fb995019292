using System.Globalization;
using System.Threading.Channels;
using AkkaKv.Node.Events;
using AkkaKv.Server.Launch;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Server.Tests.Launch;

public sealed class NodeLogTests
{
    [Fact]
    public void A_line_has_time_level_event_id_node_and_text() =>
        LogLine.Format(
            new DateTimeOffset(2026, 11, 30, 23, 59, 50, 7, TimeSpan.FromHours(1)), LogLevel.Warning, 1102, "node-1", "No connection.")
            .ShouldBe("2026-11-30T22:59:50.007Z warning 1102 node-1 No connection.");

    [Fact]
    public void The_category_of_a_library_precedes_its_text()
    {
        Written("Microsoft.AspNetCore", null).ShouldEndWith("Z error 1004 node-1 Microsoft.AspNetCore: It broke.");
        Written(NodeLog.Category, null).ShouldEndWith("Z error 1004 node-1 It broke.");
        Written(NodeLog.Category, new InvalidOperationException("Why."))
            .ShouldEndWith(" It broke. System.InvalidOperationException: Why.");
    }

    [Fact]
    public void An_event_of_the_node_becomes_an_entry_with_its_id_and_level()
    {
        var entries = new Entries();
        using var loggers = LoggerFactory.Create(log => log.AddProvider(entries));
        NodeLog.Of(loggers)(new NodeEvent(NodeEventId.PeerUnreachable, NodeEventLevel.Warning, "No connection to node-2."));
        entries.Lines.ShouldHaveSingleItem().ShouldBe("Warning 1102 PeerUnreachable No connection to node-2.");
    }

    [Fact]
    public void The_documentation_lists_every_event()
    {
        string text = File.ReadAllText(Path.Combine(Options.OptionsTests.Root(), "docs", "reference", "log.md"));
        foreach (NodeEventId id in Enum.GetValues<NodeEventId>())
            text.ShouldContain($"- {(int)id} `{id}`: ");
        foreach (LauncherEventId id in Enum.GetValues<LauncherEventId>())
            text.ShouldContain($"- {(int)id} `{id}`: ");
    }

    [Fact]
    public void A_line_that_names_its_node_is_passed_on_unchanged()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var lines = new LineWriter(output, TimeProvider.System);
        lines.Pass("node-1", "2026-11-30T22:59:50.007Z warning 1102 node-1 No connection.");
        lines.Pass("node-1", "Unhandled exception.");
        lines.Finish();
        output.ToString().ShouldBe("2026-11-30T22:59:50.007Z warning 1102 node-1 No connection.\n[node-1] Unhandled exception.\n");
    }

    [Fact]
    public void No_line_is_written_more_than_ten_times_a_minute()
    {
        LogLineFormatter formatter = Formatter();
        var lines = new List<string>();
        for (int i = 0; i < 1_000; i++)
        {
            Write(formatter, lines, "It broke.", "Microsoft.AspNetCore");
            Write(formatter, lines, new NodeEvent(NodeEventId.PeerUnreachable, NodeEventLevel.Warning, "No connection."), NodeLog.Category);
        }

        lines.Count.ShouldBe(2 * LogLineFormatter.SameLinesMax);
    }

    [Fact]
    public void A_message_of_a_library_counts_as_repeated_when_only_its_values_differ()
    {
        var lines = new List<string>();
        LogLineFormatter formatter = Formatter();
        for (int i = 0; i < 1_000; i++)
        {
            KeyValuePair<string, object?>[] state = [new("Id", i), new("{OriginalFormat}", "Connection {Id} failed.")];
            Write(formatter, lines, state, "Microsoft.AspNetCore");
        }

        lines.Count.ShouldBe(LogLineFormatter.SameLinesMax);
    }

    [Fact]
    public async Task The_launcher_does_not_wait_for_output_that_is_not_read()
    {
        using var output = new StuckWriter();
        var lines = new LineWriter(output, TimeProvider.System);
        for (int i = 0; i < LineWriter.QueuedLinesMax + 100; i++)
            lines.Write($"line {i}");
        output.Release();
        await output.Seen("were dropped, because the output was not read");
        lines.Finish();
    }

    [Fact]
    public async Task The_launcher_survives_output_that_cannot_be_written()
    {
        using var output = new FullWriter();
        var lines = new LineWriter(output, TimeProvider.System);
        lines.Write("lost");
        lines.Write("lost too");
        await output.Failed(2);
        output.IsFull = false;
        lines.Write("written");
        lines.Finish();
        output.ToString().ShouldContain("2 lines were dropped");
        output.ToString().ShouldEndWith("\nwritten\n");
    }

    [Fact]
    public async Task No_logger_of_a_node_waits_for_output_that_is_not_read()
    {
        using var output = new StuckWriter();
        ILoggerFactory loggers = LoggersOf(output);

        // If the logger's thread took its first line later, that would free a place, and split the dropped lines into two gaps.
        await output.Stuck.WaitAsync(TimeSpan.FromMinutes(1));
        int logged = 1 + LogMany(loggers);
        output.Release();
        string gap = await output.Seen("were dropped, because the output was not read");
        await output.Seen("line 0");
        loggers.Dispose();

        gap.ShouldContain(" warning 2007 node-1 ");
        int dropped = int.Parse(gap.Split(' ')[4], CultureInfo.InvariantCulture);
        dropped.ShouldBeInRange(logged - NodeLog.QueuedLinesMax - 1, logged - NodeLog.QueuedLinesMax, "one line may be out of the queue");
    }

    [Fact]
    public async Task A_disk_that_was_full_for_a_while_makes_no_logger_wait()
    {
        using var output = new StuckWriter { FailsFirst = true };
        ILoggerFactory loggers = LoggersOf(output);
        await output.Failed.WaitAsync(TimeSpan.FromMinutes(1));
        await Task.Run(() => LogMany(loggers)).WaitAsync(TimeSpan.FromMinutes(1));
        output.Release();
        await output.Seen("were dropped, because the output was not read or its disk was full");
        loggers.Dispose();
    }

    private static ILoggerFactory LoggersOf(TextWriter output)
    {
        TextWriter console = Console.Out;
        Console.SetOut(output);
        try
        {
            ILoggerFactory loggers = LoggerFactory.Create(log => NodeLog.Configure(log, LogLevel.Information, "node-1"));
            loggers.CreateLogger("first").LogWarning("The first line.");
            return loggers;
        }
        finally
        {
            Console.SetOut(console);
        }
    }

    // More than the queue holds, although repeated lines are left out. Returns the number of lines.
    private static int LogMany(ILoggerFactory loggers)
    {
        Action<NodeEvent> log = NodeLog.Of(loggers);
        foreach (NodeEventId id in Enum.GetValues<NodeEventId>())
        {
            for (int i = 0; i < LogLineFormatter.EventLinesMax; i++)
                log(new NodeEvent(id, NodeEventLevel.Warning, $"line {i / LogLineFormatter.SameLinesMax}"));
        }

        return Enum.GetValues<NodeEventId>().Length * LogLineFormatter.EventLinesMax;
    }

    private static LogLineFormatter Formatter() => new("node-1", TimeProvider.System);

    private static void Write<TState>(LogLineFormatter formatter, List<string> lines, TState state, string category)
    {
        if (formatter.Format(new LogEntry<TState>(LogLevel.Warning, category, 0, state, null, static (told, _) => $"{told}")) is { } line)
            lines.Add(line);
    }

    [Fact]
    public void Text_from_outside_adds_no_line_to_the_log()
    {
        const string Forged = "\n2026-11-30T22:59:50.007Z error 1002 node-1 forged \u001b[31m";
        LogLine.Format(DateTimeOffset.UnixEpoch, LogLevel.Warning, 1201, "node-1", "b/k" + Forged)
            .ShouldBe("1970-01-01T00:00:00.000Z warning 1201 node-1 b/k\\n2026-11-30T22:59:50.007Z error 1002 node-1 forged \\u001b[31m");
        Written(NodeLog.Category, new InvalidOperationException("Why." + Forged)).Split('\n')[1]
            .ShouldBe("    2026-11-30T22:59:50.007Z error 1002 node-1 forged \\u001b[31m");
    }

    private static string Written(string category, Exception? failure) => Formatter()
        .Format(new LogEntry<string>(LogLevel.Error, category, 1004, "It broke.", failure, static (text, _) => text)).ShouldNotBeNull();

    /// <summary>A pipe that nothing reads until it is released.</summary>
    private sealed class StuckWriter : StringWriter
    {
        private readonly TaskCompletionSource _isRead = new();
        private readonly Channel<string> _written = Channel.CreateUnbounded<string>();
        private readonly TaskCompletionSource _hasFailed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _isStuck = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Whether the first write fails.</summary>
        public bool FailsFirst { get; init; }

        public Task Failed => _hasFailed.Task;

        public Task Stuck => _isStuck.Task;

        public void Release() => _isRead.TrySetResult();

        public override void Write(string? value)
        {
            if (FailsFirst && _hasFailed.TrySetResult())
                throw new IOException("No space left on device");
            _isStuck.TrySetResult();
            _isRead.Task.GetAwaiter().GetResult();
            _written.Writer.TryWrite(value ?? "");
        }

        public override void WriteLine(string? value) => Write(value);

        /// <summary>The next text that has the words.</summary>
        public async Task<string> Seen(string words)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            await foreach (string text in _written.Reader.ReadAllAsync(limit.Token))
            {
                if (text.Contains(words, StringComparison.Ordinal))
                    return text;
            }

            throw new InvalidOperationException($"The output ended without \"{words}\".");
        }
    }

    /// <summary>A file on a disk that is full at first.</summary>
    private sealed class FullWriter : StringWriter
    {
        private readonly SemaphoreSlim _failures = new(0);

        public volatile bool IsFull = true;

        public async Task Failed(int times)
        {
            for (int i = 0; i < times; i++)
                (await _failures.WaitAsync(TimeSpan.FromMinutes(1))).ShouldBeTrue();
        }

        public override void WriteLine(string? value)
        {
            if (!IsFull)
            {
                base.WriteLine(value);
                return;
            }

            _failures.Release();
            throw new IOException("No space left on device");
        }

        protected override void Dispose(bool disposing)
        {
            _failures.Dispose();
            base.Dispose(disposing);
        }
    }

    private sealed class Entries : ILoggerProvider, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add($"{logLevel} {eventId.Id} {eventId.Name} {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }
}
