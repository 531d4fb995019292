using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store key</c>: changes the file of <c>Store:EncryptionKeyFile</c>. No command prints or destroys a key.</summary>
internal sealed class StoreKeyCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _file = new("FILE") { Description = "The key file." };

    private readonly Option<string[]> _data = new("--data")
    {
        Description = "The data directory of each node that reads the file; repeatable. The nodes may run.",
        HelpName = "DIR",
        Required = true,
    };

    private readonly Option<string> _archive = new("--archive")
    {
        Description = "The key file that collects all keys, for older backups.",
        HelpName = "FILE",
        Required = true,
    };

    public Command Build() => new("key", "Creates, rotates and retires the keys that encrypt values on disk.")
    {
        new Verb("create", "Creates a key file with one key.", parse =>
            Change(parse, Create, "Keep a copy on another machine: without the file, data and backups are lost.")) { _file },
        new Verb("rotate", "Adds a new current key. Nodes that read the file rewrite their data with it.", parse =>
            Change(parse, Rotate, "Renew your copy of the file. 'akkakv store key retire' removes old keys.")) { _file },
        new Verb("retire", "Moves the older keys to an archive, unless a node still needs one.", parse =>
            Change(parse, Retire, "The archive has all keys. Keep it on another machine while backups need them."))
        {
            _file, _data, _archive,
        },
        new Verb("list", "Lists the ids of the keys.", parse => Print(parse, FileOf(parse).Read())) { _file },
    };

    private KeyFile FileOf(ParseResult parse) => KeyFileOption.FileAt(parse.GetRequiredValue(_file));

    private void Change(ParseResult parse, Func<ParseResult, IEnumerable<EncryptionKey>> newKeys, string advice)
    {
        KeyFile file = FileOf(parse);
        using IDisposable held = file.Lock();
        file.Write(newKeys(parse));
        Print(parse, file.Read());
        terminal.Error.WriteLine(advice);
    }

    private EncryptionKey[] Create(ParseResult parse) => Path.Exists(parse.GetRequiredValue(_file))
        ? throw new UsageException($"{parse.GetRequiredValue(_file)} exists. Add a key with 'akkakv store key rotate'")
        : [EncryptionKey.Generate()];

    private EncryptionKey[] Rotate(ParseResult parse) => [EncryptionKey.Generate(), .. FileOf(parse).Read().All];

    private EncryptionKey[] Retire(ParseResult parse)
    {
        KeyRing keys = FileOf(parse).Read();
        foreach (string directory in parse.GetRequiredValue(_data))
            RequireOnly(keys.Current, directory);
        string path = parse.GetRequiredValue(_archive);
        KeyFile archive = KeyFileOption.FileAt(path);
        if (Path.GetFullPath(path) == Path.GetFullPath(keys.Origin))
            throw new UsageException("--archive must be another file than the key file");
        // The lock also refuses a link to the key file.
        using IDisposable held = archive.Lock();
        archive.Write([.. keys.All, .. Path.Exists(path) ? archive.Read().All : []]);
        return [keys.Current];
    }

    private static void RequireOnly(EncryptionKey current, string directory)
    {
        IReadOnlyList<ulong> needed = StoppedStore.KeysNeededIn(directory);
        if (needed.Count == 0)
            throw new UsageException($"{directory} is not encrypted. Give the directories of the nodes that read the key file");
        string older = string.Join(" and ", needed.Where(id => id != current.Id).Select(EncryptionKey.TextOf));
        if (older.Length > 0)
            throw new UsageException($"{directory} still needs key {older}. Retry when its node has rewritten the data");
    }

    private void Print(ParseResult parse, KeyRing keys)
    {
        string[] older = [.. keys.All.Skip(1).Select(static key => key.ToString())];
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { Current = keys.Current.ToString(), older });
        else
            TablePrinter.ForOut(terminal).Print(["KEY", "USE"], keys.All.Select(RowOf));

        static IReadOnlyList<string> RowOf(EncryptionKey key, int index) => [key.ToString(), index == 0 ? "current" : "older"];
    }
}
