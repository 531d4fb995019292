using System.CommandLine;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Rdb;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Client;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv export</c>: writes all keys with their values as JSON Lines, or as a snapshot of Redis.</summary>
internal sealed class ExportCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _file = new("FILE") { Description = "The file to create; - for standard output." };
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _resume = new("--resume") { Description = "Continue an interrupted export with --key-by-key." };
    private readonly Option<bool> _instant = new("--instant") { Description = "The default. It excludes --key-by-key." };
    private readonly WithoutOption _without = new();
    private readonly KeyFileOption _keyFile = new();

    private readonly Option<bool> _keyByKey = new("--key-by-key")
    {
        Description = "Read the keys in turn. That needs no temporary backup and only 'read', but may show parts of transactions.",
    };

    private readonly Option<string?> _rdbVersion = new Option<string?>("--rdb-version")
    {
        Description = "The newest format for FILE.rdb: 9 for Redis 5, 10 for 7.0, 12 for 7.4, 14 (the default) for 8.8, "
            + "80 for Valkey 9.1.",
    }.AcceptOnlyFromAmong("9", "10", "12", "14", "80", RdbExport.Valkey90);

    public Command Build() => new Verb("export", "Writes all keys of one instant as JSON Lines; to FILE.rdb, for Redis.", RunAsync)
    {
        _file, _bucket, _rdbVersion, _without, _keyFile, _keyByKey, _resume, _instant,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        (string path, string? bucket) = (parse.GetRequiredValue(_file), parse.GetValue(_bucket));
        bool isRdb = path.EndsWith(".rdb", StringComparison.OrdinalIgnoreCase) || parse.GetValue(_rdbVersion) is not null;
        bool instant = !parse.GetValue(_keyByKey), isResumable = !instant && !isRdb && path != "-";
        Check(parse, isRdb, isResumable);
        (KeyRing? keys, string[] without) = (_keyFile.Read(parse), parse.GetValue(_without) ?? []);
        using AkkaKvClient client = connection.Connect(parse);

        // An invalid bucket or an unreachable cluster leaves no file behind.
        _ = (await client.ScanAsync(bucket, ulong.MaxValue, cancellation)).Value;
        string clusterId = await ClusterIdentity.OfAsync(client, cancellation);
        using IDisposable? exclusive = path == "-" ? null : ExportFile.Lock(path);
        using ExportFile? file = path == "-" ? null : new ExportFile(path, clusterId, bucket, parse.GetValue(_resume));
        (var cluster, ProgressLine progress) = (new HttpCluster(client), terminal.NewProgress());
        RdbExport? rdb = isRdb ? new RdbExport(file!.Output, parse.GetValue(_rdbVersion), progress.Announce) : null;
        var writer = new ExportWriter(file?.Output ?? terminal.Out, rdb, progress);
        string scratch = file?.Scratch ?? Path.Combine(Path.GetTempPath(), $"akkakv-export-{Guid.NewGuid():N}");
        try
        {
            await (instant
                ? new InstantExport(cluster, without, keys, progress).WriteAsync(bucket, scratch, writer, cancellation)
                : new KeyByKeyExport(cluster, writer, progress).WriteAsync(bucket, clusterId, isResumable ? file : null, cancellation));
            writer.Complete();
            file?.Complete();
        }
        catch
        {
            if (isResumable)
                progress.Announce("akkakv: the export is incomplete. Continue it with the same command and --resume");
            else
                file?.Discard();
            throw;
        }

        if (writer.Keys + writer.Failed == 0 && bucket is not null)
            progress.Announce($"warning: bucket '{bucket}' has no keys. Check its name");
        progress.Announce(
            instant ? "the export is of one instant" : "warning: the export is not of one instant, so it may have parts of transactions");
        if (file is not null && connection.IsJson(parse))
            JsonText.Print(terminal, new { writer.Keys, writer.Failed, instant });
        else
            await (file is null ? terminal.Error : terminal.OutText).PrintLineAsync(writer.Summary);
        return writer.Failed == 0 ? ExitCode.Ok : ExitCode.LoadIncomplete;
    }

    private void Check(ParseResult parse, bool isRdb, bool isResumable)
    {
        bool namesInstant = parse.GetValue(_instant) || parse.GetValue(_without) is [_, ..] || parse.GetValue(_keyFile) is [_, ..];
        if (parse.GetValue(_keyByKey) && namesInstant)
            throw new UsageException("--instant, --without and --key-file do not apply to --key-by-key. Leave them out");
        if (isRdb && parse.GetValue(_file) == "-")
            throw new UsageException("an RDB export needs a file");
        if (parse.GetValue(_resume) && !isResumable)
            throw new UsageException("--resume continues only an export with --key-by-key to a file of JSON Lines. Leave it out");
    }
}
