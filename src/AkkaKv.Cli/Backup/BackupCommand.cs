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
        new Verb("verify", "Verifies every checksum of a backup, and decodes every value. Damage gives exit code 10.", VerifyAsync)
        {
            _backup, _keyFile,
        },
        new Verb("list", "Lists the backups in a directory, oldest first.", List) { _directory },
    };

    private void List(ParseResult parse) => PrinterOf(parse).PrintList(BackupFolder.In(parse.GetRequiredValue(_directory)));

    private async Task<int> VerifyAsync(ParseResult parse, CancellationToken cancellation)
    {
        BackupFolder backup = BackupFolder.Find(parse.GetRequiredValue(_backup));
        var check = new BackupCheck(backup, _keyFile.Read(parse), terminal.NewProgress());
        const string Advice = "Make a new backup with --full. 'akkakv restore --without NODE' uses the other nodes";
        if (!check.AreFilesWhole(cancellation))
            throw new BackupException($"the copy is damaged. {Advice}") { IsDamage = true };
        await check.DecodeAsync(cancellation);
        PrinterOf(parse).PrintVerified(backup);
        return ExitCode.Ok;
    }

    private BackupPrinter PrinterOf(ParseResult parse) => new(terminal, connection.IsJson(parse));
}
