using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Cli.Bench.Targets;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Bench;

/// <summary><c>akkakv bench</c>: reads and checks the options.</summary>
internal sealed class BenchCommand(Terminal terminal, ConnectionFlags connection)
{
    private static readonly BenchOptions Defaults = new() { Target = "akkakv", Endpoints = [] };

    private readonly Option<string> _target =
        CheckedOption.Choice("--target", "akkakv|etcd|redis|memcached", "The system to measure.", Defaults.Target);
    private readonly Option<string> _bucket = new("--bucket", "-b")
    {
        Description = "The bucket of the keys.",
        HelpName = "NAME",
        DefaultValueFactory = _ => Defaults.Bucket,
    };
    private readonly Option<int> _connections =
        CheckedOption.Value("--connections", "N", "Connections, each with one pipeline at a time (1 to 4096).", Defaults.Connections);
    private readonly Option<int> _pipeline =
        CheckedOption.Value("--pipeline", "N", "Operations that a connection sends together (1 to 256).", Defaults.Pipeline);
    private readonly Option<int> _rate =
        CheckedOption.Optional<int>("--rate", "N", "Operations a second of all connections. Default: as many as possible");
    private readonly Option<int> _threads =
        CheckedOption.Value("--threads", "N", "Threads for these connections (1 to 64).", Defaults.Threads);
    private readonly Option<TimeSpan?> _duration = DurationOption.Of("--duration", "The duration of the measurement. Default: 10s");
    private readonly Option<int> _operations = CheckedOption.Optional<int>(
        "--operations", "N", "Ends the measurement after this many operations. It then has a time limit only with --duration.");
    private readonly Option<TimeSpan?> _warmup = DurationOption.Of("--warmup", "The duration of the warm-up before it. Default: 2s");
    private readonly Option<int> _valueSize =
        CheckedOption.Value("--value-size", "N", "Bytes of a value (1 to 16777216).", Defaults.ValueBytes);
    private readonly Option<double> _readShare =
        CheckedOption.Value("--read-share", "0..1", "The share of reads: 0 for writes only, 1 for reads only.", Defaults.ReadShare);
    private readonly Option<int> _keys = CheckedOption.Value("--keys", "N", "The number of different keys.", Defaults.Keys);
    private readonly Option<string> _distribution =
        CheckedOption.Choice("--distribution", "uniform|zipf", "The distribution of the keys.", Defaults.Distribution);
    private readonly Option<double> _theta = CheckedOption.Value("--theta", "0..1", "The skew of zipf, between 0 and 1.", Defaults.Theta);
    private readonly Option<int?> _r = new("--r") { Description = "Replies a read waits for.", HelpName = "R" };
    private readonly Option<int?> _w =
        CheckedOption.Optional<int?>("--w", "W", "Acknowledgements a write waits for; redis: WAIT for W - 1 replicas.");
    private readonly Option<ulong> _seed =
        CheckedOption.Value("--seed", "N", "The seed of the random keys, values and operations.", Defaults.Seed);
    private readonly Option<bool> _noPreload = new("--no-preload") { Description = "Does not write the keys first." };
    private readonly Option<bool> _serializable = new("--serializable") { Description = "etcd: reads that may be stale." };
    private readonly Option<bool> _grpc = new("--grpc") { Description = "etcd: gRPC in place of the JSON gateway." };
    private readonly Option<bool> _waitAof = new("--wait-aof") { Description = "redis: WAITAOF in place of WAIT, which waits for syncs." };
    private readonly Option<int> _waitMillis =
        CheckedOption.Value("--wait-millis", "N", "redis: the timeout of WAIT.", Defaults.WaitMillis);
    private readonly Option<bool> _readBeforeWrite = new("--read-before-write") { Description = "Each write first reads its key." };
    private readonly Option<string?> _write = CheckedOption.Choice<string?>("--write", "set|incr|hset", "redis: the command of writes.");

    public Command Build() => new Verb("bench", "Measures throughput and latency in closed loops over keep-alive connections.", RunAsync)
    {
        _target, _bucket, _connections, _pipeline, _rate, _threads, _duration, _operations, _warmup, _valueSize, _readShare, _keys,
        _distribution, _theta, _r, _w, _seed, _noPreload, _serializable, _grpc, _waitAof, _waitMillis, _readBeforeWrite, _write,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken interrupt)
    {
        var options = Read(parse);
        var report = await new BenchEngine(options).RunAsync(interrupt);
        connection.PrintResult(parse, report, () => report.Print(terminal));
        if (interrupt.IsCancellationRequested)
            return ExitCode.Interrupted;
        string faults = string.Join("; ", report.VoidBecause.DefaultIfEmpty("no response arrived in time"));
        if (report.Reads.Count + report.Writes.Count == 0)
        {
            await terminal.Error.PrintLineAsync(
                $"akkakv: nothing was measured: {faults}. Check that {options.Target} runs at {string.Join(", ", options.Endpoints)}");
            return ExitCode.Unavailable;
        }

        if (!report.IsVoid)
            return ExitCode.Ok;
        return terminal.Fail(ExitCode.MeasurementVoid, $"this measurement is invalid: {faults}");
    }

    private BenchOptions Read(ParseResult parse)
    {
        string target = parse.GetRequiredValue(_target);
        string write = parse.GetValue(_write) ?? Defaults.Write;
        if (write != Defaults.Write && (target != "redis" || parse.GetValue(_readShare) > 0 || parse.GetValue(_readBeforeWrite)))
            throw new UsageException($"--write {write} needs --target redis and --read-share 0, without --read-before-write");
        int? operations = OptionalCount(parse, _operations);
        (IReadOnlyList<Uri> endpoints, ClientSecurityOptions security) = ConnectionOf(parse, target);
        CheckProtocol(parse, target, endpoints);
        return new BenchOptions
        {
            Target = target,
            Endpoints = endpoints,
            Security = BenchSecurity.Read(security, endpoints),
            Bucket = parse.GetRequiredValue(_bucket),
            Connections = Within(parse, _connections, 1, 4096),
            Pipeline = Within(parse, _pipeline, 1, 256),
            Rate = OptionalCount(parse, _rate),
            Threads = Within(parse, _threads, 1, 64),
            Duration = parse.GetValue(_duration) ?? (operations is null ? Defaults.Duration : Timeout.InfiniteTimeSpan),
            Operations = operations,
            Warmup = parse.GetValue(_warmup) ?? Defaults.Warmup,
            ValueBytes = Within(parse, _valueSize, 1, 16 << 20),
            ReadShare = Within(parse, _readShare, 0.0, 1.0),
            Keys = Within(parse, _keys, 1, 100_000_000),
            Distribution = parse.GetRequiredValue(_distribution),
            Theta = Within(parse, _theta, 0.01, 0.9999),
            R = parse.GetValue(_r),
            W = parse.GetValue(_w),
            Seed = parse.GetValue(_seed),
            Preload = !parse.GetValue(_noPreload),
            Serializable = parse.GetValue(_serializable),
            UsesGrpc = parse.GetValue(_grpc),
            WaitsForSyncs = parse.GetValue(_waitAof),
            WaitMillis = Within(parse, _waitMillis, 1, 60_000),
            ReadBeforeWrite = parse.GetValue(_readBeforeWrite),
            Write = write,
        };
    }

    private void CheckProtocol(ParseResult parse, string target, IReadOnlyList<Uri> endpoints)
    {
        if (parse.GetValue(_waitAof) && target != "redis")
            throw new UsageException("--wait-aof needs --target redis");
        if (parse.GetValue(_grpc) && (target != "etcd" || endpoints.Any(static url => url.Scheme != "http")
            || parse.GetValue(_pipeline) > 1 || parse.GetValue(_valueSize) > GrpcCalls.ValueBytesMax))
        {
            throw new UsageException(
                $"--grpc needs --target etcd without TLS, --pipeline 1, and a --value-size of at most {GrpcCalls.ValueBytesMax}");
        }
    }

    private (IReadOnlyList<Uri> Endpoints, ClientSecurityOptions Security) ConnectionOf(ParseResult parse, string target)
    {
        if (target == "akkakv")
        {
            AkkaKvClientOptions cluster = connection.Read(parse);
            return (cluster.Endpoints, cluster.Security);
        }

        // These may be other products, which must not get the login of the profile or of the variables.
        ClientSecurityOptions security = connection.Security.Flagged(parse);
        if (security.TokenFile is not null && target != "redis")
            throw new UsageException("--token-file needs the target akkakv or redis");
        IReadOnlyList<string> named = connection.Flagged(parse) ?? target switch
        {
            "etcd" => ["http://127.0.0.1:2379"],
            "redis" => ["redis://127.0.0.1:6379"],
            _ => ["memcached://127.0.0.1:11211"],
        };
        return ([.. named.Select(text => target == "etcd" ? ConnectionFlags.ParseUrl(text) : SocketUrl(target, text))], security);
    }

    private static Uri SocketUrl(string scheme, string text)
    {
        ConnectionFlags.RefuseCredentialsIn(text);
        string withScheme = text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}";
        if (Uri.TryCreate(withScheme, UriKind.Absolute, out var url) && url.Port > 0)
            return url;
        throw new UsageException($"'{text}' is not a host with a port. Write it like 127.0.0.1:6379");
    }

    private static int? OptionalCount(ParseResult parse, Option<int> option) =>
        parse.GetResult(option) is null ? null : Within(parse, option, 1, int.MaxValue);

    private static T Within<T>(ParseResult parse, Option<T> option, T least, T most)
        where T : IComparable<T>
    {
        var value = parse.GetRequiredValue(option);
        if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0)
            throw new UsageException($"{option.Name} is {least} to {most}, not {value}");
        return value;
    }
}
