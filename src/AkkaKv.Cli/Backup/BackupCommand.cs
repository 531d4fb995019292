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

    private void List(ParseResult parse) => PrinterOf(parse).PrintList(BackupFolder.In(parse.GetRequiredValue(_directory)));

    private async Task<int> VerifyAsync(ParseResult parse, CancellationToken cancellation)
    {
        IReadOnlyList<BackupFolder> all = BackupFolder.FindAll(parse.GetRequiredValue(_backup));
        BackupFolder? newest = all.LastOrDefault(static one => !one.IsContinuous);
        BackupFolder[] verified = [.. all.Where(one => one.IsContinuous || one == newest)];
        foreach (BackupFolder backup in verified)
        {
            var check = new BackupCheck(backup, _keyFile.Read(parse), terminal.NewProgress());
            string remedy = backup.IsContinuous ? $"Move {backup.Folder} away to get a new base" : "Make a new backup with --full";
            const string Advice = "'akkakv restore --without NODE' uses the other nodes";
            if (!check.AreFilesWhole(cancellation))
                throw new BackupException($"the copy is damaged. {remedy}. {Advice}") { IsDamage = true };
            await check.DecodeAsync(cancellation);
        }

        PrinterOf(parse).PrintVerified(verified);
        return ExitCode.Ok;
    }

    private BackupPrinter PrinterOf(ParseResult parse) => new(terminal, connection.IsJson(parse));
}
