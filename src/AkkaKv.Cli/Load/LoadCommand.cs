using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Load;

/// <summary><c>akkakv load</c>: reads the options, opens the files and runs the load.</summary>
/// <remarks>
/// The load reads each key and then writes the record with the context. So it replaces existing values without siblings,
/// and it can repeat a write with an unknown outcome, because the second read covers the first write. Last
/// write wins would be worse: another coordinator may not have the first write, and concurrent writes of other clients
/// would be lost.
/// </remarks>
internal sealed class LoadCommand(Terminal terminal, ConnectionFlags connection)
{
    /// <summary>The largest value that a cluster can be configured for.</summary>
    private const int RecordBytesMax = 16 << 20;

    /// <summary>Without a batch each record takes a connection, so fewer are in flight by default.</summary>
    private const int SinglesAtOnce = 32;

    private readonly Argument<string> _file = new("FILE") { Description = "The file, or - for standard input." };
    private readonly Option<string> _key = new("--key", "-k")
    {
        Description = "The field that holds the key.",
        HelpName = "FIELD",
        Required = true,
    };
    private readonly Option<string?> _format = CheckedOption.Choice<string?>(
        "--format",
        "jsonl|csv|failed",
        "failed: the file that an earlier load wrote with --failed. Default: by the file's name and content.");
    private readonly Option<string?> _separator =
        CheckedOption.Text("--separator", "CHARACTER", "The separator of CSV. Default: the comma, semicolon, tab or bar of the header.");
    private readonly Option<int?> _headerLine =
        CheckedOption.Optional<int?>("--header-line", "N", "The line of the CSV header. Default: the first that names the key.");
    private readonly EncodingOption _encoding = new();
    private readonly Option<string> _bucket = KeyFlags.BucketOption();
    private readonly QuorumFlags _quorum = new();
    private readonly Option<int> _concurrency = new("--concurrency", "-c")
    {
        Description = "Records in flight at once (1 to 1024).",
        HelpName = "N",
        DefaultValueFactory = _ => 512,
    };
    private readonly Option<string?> _failed =
        CheckedOption.Text("--failed", "FILE", "The file for records that were not loaded. Default: FILE.failed.jsonl");
    private readonly Option<string?> _ackLog =
        CheckedOption.Text("--ack-log", "FILE", "Writes the key of each acknowledged record to this file.");
    private readonly Option<bool> _blind =
        new("--blind") { Description = "Writes without reading first: faster, but existing keys get a sibling." };
    private readonly Option<bool> _retryIndeterminate =
        CheckedOption.Value("--retry-indeterminate", "true|false", "Repeats records whose outcome is unknown.", true);
    private readonly Option<TimeSpan?> _deadline =
        DurationOption.Of("--deadline", "The time for one record with all retries. Default: 30s");
    private readonly Option<int> _giveUpAfter =
        CheckedOption.Value("--give-up-after", "N", "Ends the load when this many records in a row found no cluster.", 100);

    public Command Build() => new Verb(
        "load", "Loads a JSON Lines or CSV file. Exit code 0 only when every record was acknowledged.", RunAsync)
    {
        _file, _key, _format, _separator, _headerLine, _encoding, _bucket, _concurrency, _failed, _ackLog, _blind, _retryIndeterminate,
        _deadline, _giveUpAfter, _quorum.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken interrupt)
    {
        string file = parse.GetRequiredValue(_file);
        await using var stream = Open(file);
        var options = Options(parse) with { ReaderMayBlock = !stream.CanSeek };
        // A read of standard input may wait, and cannot be cancelled.
        var reader = await Task.Run(() => Reader(parse, file, stream), CancellationToken.None).WaitAsync(interrupt);
        string failedPath = parse.GetValue(_failed) ?? (file == "-" ? "stdin.failed.jsonl" : file + ".failed.jsonl");
        string? acksPath = parse.GetValue(_ackLog);
        RequireDifferent(file, failedPath, acksPath);
        using var failures = new FailureFile(failedPath);
        using var acks = acksPath is null ? null : new AckLog(acksPath);
        using var client = connection.Connect(parse, defaults => Patient(defaults, parse, options));
        // First, so that a missing cluster gives one message instead of one for each record.
        if ((await client.Diagnostics.MembersAsync(interrupt)).Error is { Code: not KvErrorCode.Forbidden } unusable)
            throw new AkkaKvException(unusable);
        acks?.Begin();
        var counts = new LoadCounts();
        RecordWriteOptions writes = WriteOptions(parse);
        using var batches = new RecordBatches(client, writes);
        using var engine = new LoadEngine(options, batches.PutAsync, counts, failures, acks, terminal.Time)
        {
            Get = writes.IsBlind ? null : (key, stop) => client.GetAsync(key, writes.Quorum, stop),
        };
        var progress = new LoadProgress(terminal, counts, () => stream.Position, stream.CanSeek ? stream.Length : null);
        await engine.RunAsync(new PaddedKeyWarning(reader, terminal.Error), progress.ShowAsync, interrupt);
        if (engine.Fault is UsageException misuse)
            throw misuse;
        var summary = new LoadSummary(
            counts.Acknowledged, counts.Failed, counts.Indeterminate, counts.Malformed, counts.NotAttempted, client.Retries,
            progress.Elapsed.TotalSeconds, progress.Rate, interrupt.IsCancellationRequested, engine.GaveUp, counts.LastLine,
            failures.WasWritten ? failures.Path : null, engine.Fault?.Message);
        if (summary.IsComplete)
            failures.Clear();
        connection.PrintResult(parse, summary, () => summary.Print(terminal));
        return summary.ExitCode;
    }

    private LoadOptions Options(ParseResult parse)
    {
        int concurrency = parse.GetValue(_concurrency);
        if (concurrency is < 1 or > 1024)
            throw new UsageException($"--concurrency must be 1 to 1024; found {concurrency}");
        if (parse.GetValue(_giveUpAfter) < 1)
            throw new UsageException($"--give-up-after must be at least 1; found {parse.GetValue(_giveUpAfter)}");
        return new LoadOptions
        {
            Bucket = parse.GetRequiredValue(_bucket),
            Concurrency = concurrency,
            GiveUpAfter = parse.GetValue(_giveUpAfter),
        };
    }

    private AkkaKvClientOptions Patient(AkkaKvClientOptions defaults, ParseResult parse, LoadOptions options) => defaults with
    {
        Deadline = parse.GetValue(_deadline) ?? TimeSpan.FromSeconds(30),
        AttemptsMax = 100,
        RetryIndeterminate = parse.GetValue(_retryIndeterminate),
        ConnectionsPerEndpointMax = options.Concurrency,
    };

    private RecordWriteOptions WriteOptions(ParseResult parse) => new(
        _quorum.Read(parse),
        parse.GetValue(_blind),
        parse.GetValue(_retryIndeterminate),
        parse.GetResult(_concurrency) is { Implicit: false } ? parse.GetValue(_concurrency) : SinglesAtOnce);

    private Stream Open(string file)
    {
        if (file == "-")
            return terminal.In;
        if (!File.Exists(file))
            throw new UsageException($"{file}: there is no such file");
        return new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read, 1, FileOptions.SequentialScan);
    }

    private IRecordReader Reader(ParseResult parse, string file, Stream stream)
    {
        string key = parse.GetRequiredValue(_key);
        CsvOptions csv = CsvOptionsOf(parse);
        var source = TextSource.Open(stream, _encoding.Read(parse));
        return (parse.GetValue(_format) ?? FormatOf(file, source.Ahead)) switch
        {
            "csv" => Announced(new CsvReader(source, key, RecordBytesMax, csv)),
            "failed" when _encoding.Read(parse) is not null =>
                throw new UsageException("a file of failed records is always UTF-8. Load the original file with --encoding"),
            "failed" => new FailedFileReader(source, key, RecordBytesMax, csv.Separator),
            _ when csv != default => throw new UsageException("--separator and --header-line are for CSV. Add --format csv"),
            _ => new JsonLinesReader(source, key, RecordBytesMax),
        };
    }

    private CsvReader Announced(CsvReader reader)
    {
        if (reader.Header.Line > 1)
            terminal.Error.WriteLine($"akkakv: line {reader.Header.Line} is the header; the lines above it are not loaded");
        if (reader.Header.IsPadded)
            terminal.Error.WriteLine("akkakv: the header has spaces around its names, so those around unquoted values are removed too");
        return reader;
    }

    private CsvOptions CsvOptionsOf(ParseResult parse) => new(
        parse.GetValue(_separator) switch
        {
            null => null,
            "tab" or "\\t" or "\t" => '\t',
            [>= ' ' and <= '~' and not '"' and var one] => one,
            var other => throw new UsageException($"--separator must be tab, or one character of ASCII but no quote; found \"{other}\""),
        },
        parse.GetValue(_headerLine) is < 1 and var line
            ? throw new UsageException($"--header-line must be at least 1; found {line}")
            : parse.GetValue(_headerLine));

    private static string FormatOf(string file, ReadOnlySpan<char> beginning)
    {
        if (file.EndsWith(".failed.jsonl", StringComparison.Ordinal))
            return "failed";
        return Path.GetExtension(file).ToUpperInvariant() switch
        {
            ".CSV" or ".TSV" => "csv",
            ".JSON" or ".JSONL" or ".NDJSON" => "jsonl",
            _ => JsonRecords.IsLikely(beginning) ? "jsonl" : "csv",
        };
    }

    private static void RequireDifferent(params string?[] paths)
    {
        string[] full = [.. paths.OfType<string>().Select(Path.GetFullPath)];
        if (full.Distinct().Count() < full.Length)
            throw new UsageException("The file to load, --failed and --ack-log must be different files. Nothing was sent");
    }
}
