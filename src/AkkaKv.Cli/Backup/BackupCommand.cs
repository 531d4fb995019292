using System.CommandLine;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv backup</c>: creates, verifies and lists backups.</summary>
internal sealed class BackupCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _backup = BackupArgument();
    private readonly KeyFileOption _keyFile = new();
    private readonly Argument<string> _directory = new("DIR") { Description = "The directory of the backups." };

    public static Argument<string> BackupArgument() => new("DIR") { Description = "A backup, or a directory of backups for its newest." };

    public Command Build() => new("backup", "Creates, verifies and lists backups of the cluster.")
    {
        new BackupCreateCommand(terminal, connection).Build(),
        new BackupFollowCommand(terminal, connection).Build(),
        new Verb("verify", "Verifies the newest backup and all continuous ones. Damage gives exit code 10.", VerifyAsync)
        {
            _backup, _keyFile,
        },
        new Verb("list", "Lists the backups in a directory, and the periods that their instants cover.", List) { _directory },
    };

    private void List(ParseResult parse) => PrinterOf(parse).PrintList(
        BackupFolder.In(parse.GetRequiredValue(_directory), lost => terminal.Error.WriteLine($"warning: {lost.Text}")));

    // Damage in one backup does not end the verification of the others.
    private async Task<int> VerifyAsync(ParseResult parse, CancellationToken cancellation)
    {
        (ProgressLine progress, List<string> damage, List<BackupFolder> verified) = (terminal.NewProgress(), [], []);
        IReadOnlyList<BackupFolder> all = BackupFolder.FindAll(parse.GetRequiredValue(_backup), lost => damage.Add(lost.Text));
        BackupFolder[] newest = [.. all.Where(static one => !one.IsContinuous).Reverse().DistinctBy(static one => one.Lineage)];
        foreach (BackupFolder backup in all)
        {
            List<string> missing = [.. backup.MissingFiles()];
            missing.ForEach(file => progress.Announce($"akkakv: {file}"));
            if (missing.Count == 0 && !backup.IsContinuous && !newest.Contains(backup))
                continue;
            var check = new BackupCheck(backup, _keyFile.Read(parse), progress);
            if (missing.Count == 0 && check.AreFilesWhole(cancellation))
            {
                await check.DecodeAsync(cancellation);
                verified.Add(backup);
                continue;
            }

            string remedy = backup.IsContinuous ? "Move it away to get a new base" : "Make a new backup";
            damage.Add($"{backup.Folder} is damaged. {remedy}. If one node's copy is, 'akkakv restore --without NODE' uses the others");
        }

        if (verified.Count > 0)
            PrinterOf(parse).PrintVerified(verified);
        return damage.Count == 0 ? ExitCode.Ok : throw new BackupException(string.Join(". ", damage)) { IsDamage = true };
    }

    private BackupPrinter PrinterOf(ParseResult parse) => new(terminal, connection.IsJson(parse));
}
