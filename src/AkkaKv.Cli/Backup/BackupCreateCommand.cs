using System.CommandLine;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv backup create</c>: copies every node of a running cluster, and verifies the copies.</summary>
internal sealed class BackupCreateCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<string> _to = new("--to") { Description = "The directory of the backups.", HelpName = "DIR", Required = true };
    private readonly Option<bool> _full = new("--full") { Description = "Copy every file, and share none with the previous backup." };
    private readonly WithoutOption _without = new();

    public Command Build()
    {
        var command = new Command("create", "Copies every node of a running cluster, and verifies the copies.") { _to, _full, _without };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using AkkaKvClient client = connection.Connect(parse);
        DateTimeOffset startedAt = terminal.Time.GetUtcNow();
        (ClusterStatus cluster, long ringEpoch) = await SettledClusterAsync(client, cancellation);
        IReadOnlyList<string> without = _without.Read(parse, [.. cluster.Members.Select(static member => member.Name)]);
        var progress = new ProgressLine(terminal);
        if (without.Count > 0)
            progress.Announce($"warning: the backup lacks the writes that only {string.Join(", ", without)} had");
        NodeDownload[] nodes =
        [
            .. cluster.Members.Where(member => !without.Contains(member.Name))
                .Select(member => new NodeDownload(member.Name, client.CheckpointsOf(UrlOf(member)), progress)),
        ];
        try
        {
            await Task.WhenAll(nodes.Select(node => node.OpenAsync(cancellation)));
            if ((await SettledClusterAsync(client, cancellation)).RingEpoch != ringEpoch)
                throw MembersChange();
            var manifest = new BackupManifest(
                BackupFolder.Format, startedAt, cluster.ClusterId, [.. nodes.Select(static node => node.Checkpoint!)], without);
            return await WriteAsync(parse, manifest, nodes, cancellation);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
        }
    }

    private async Task<int> WriteAsync(ParseResult parse, BackupManifest manifest, NodeDownload[] nodes, CancellationToken cancellation)
    {
        string directory = new LocalDisk(parse.GetRequiredValue(_to)).Directory;
        BackupFolder? previous = parse.GetValue(_full)
            ? null
            : BackupFolder.In(directory).LastOrDefault(before => before.Manifest.ClusterId == manifest.ClusterId);
        string folder = Path.Combine(directory, manifest.StartedAt.ToString("yyyyMMdd'T'HHmmss.fff'Z'", CultureInfo.InvariantCulture));
        if (Path.Exists(folder))
            throw new UsageException($"{folder} exists. Start the backup again");
        var backup = new BackupFolder(folder, manifest);
        var printer = new BackupPrinter(terminal, connection.IsJson(parse));
        var writer = new BackupWriter(new LocalVolume(), folder, previous?.Folder);
        if (!await writer.WriteAsync([.. nodes.Select(node => node.ToSource(previous, cancellation))], Verify, backup.EncodeManifest()))
            return ExitCode.StoreDamaged;
        printer.PrintCreated(backup, nodes.Sum(static node => node.BytesCopied), writer.BytesLinked);
        return ExitCode.Ok;

        bool Verify()
        {
            string remedy = writer.BytesLinked > 0
                ? "The damage may be in a file of the earlier backups: verify them, and back up with --full"
                : "Run 'akkakv repair', then back up again";
            return printer.Verify(backup, keys: null, $"No backup was made. {remedy}", cancellation);
        }
    }

    // While partitions move, a key may reach one node after its checkpoint and leave another before its checkpoint.
    private static async Task<(ClusterStatus Cluster, long RingEpoch)> SettledClusterAsync(
        AkkaKvClient client, CancellationToken cancellation)
    {
        long ringEpoch = (await client.Diagnostics.RingAsync(cancellation)).Value.Epoch;
        ClusterStatus cluster = (await client.Admin.StatusAsync(cancellation)).Value;
        return cluster.Phase == TopologyPhase.Settled ? (cluster, ringEpoch) : throw MembersChange();
    }

    private static AkkaKvException MembersChange() => new(new KvError(
        KvErrorCode.NotReady, "The members are changing, so no backup was made. Retry when 'akkakv cluster status' shows no change."));

    private static Uri UrlOf(ClusterMember member) => member.Http.Length > 0
        ? ConnectionFlags.ParseUrl(member.Http)
        : throw new UsageException($"{member.Name} has no URL. Give it one with 'akkakv cluster move', or use 'akkakv export'");
}
