using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store check</c>: verifies every checksum and lists the damaged places.</summary>
internal sealed class StoreCheckCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _directory = StoreCommand.DirectoryArgument();
    private readonly KeyFileOption _keyFile = new();

    public Command Build() => new Verb("check", "Verifies every checksum. Lists damaged places by file and offset, with exit code 10.", Run)
    {
        _directory, _keyFile,
    };

    private int Run(ParseResult parse)
    {
        using StoppedStore store = StoppedStore.Open(parse.GetRequiredValue(_directory), _keyFile.Read(parse));
        StoreCheck check = store.Check();
        if (connection.IsJson(parse))
            JsonText.Print(terminal, check);
        else
            Print(check);
        return check.Damage.Count == 0 ? ExitCode.Ok : ExitCode.StoreDamaged;
    }

    private void Print(StoreCheck check)
    {
        foreach (StoreDamage damage in check.Damage)
            terminal.OutText.WriteLine(damage.ToString());
        if (check.Unfinished is { } unfinished)
            terminal.OutText.WriteLine(unfinished.ToString());
        string result = check.Damage.Count == 0 ? "no damage" : $"damaged places: {check.Damage.Count}";
        terminal.OutText.WriteLine(FormattableString.Invariant($"{check.Records} valid records in {check.Bytes / 1e6:0.0} MB; {result}"));
    }
}
