using System.CommandLine;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Store;

/// <summary>The key files of encrypted data.</summary>
internal sealed class KeyFileOption : Option<string[]>
{
    public KeyFileOption()
        : base("--key-file")
    {
        Description = "Decrypt and authenticate the values with the keys of this file; repeatable.";
        HelpName = "FILE";
    }

    public static KeyFile FileAt(string path) =>
        path.Length > 0 ? new KeyFile(path) : throw new UsageException("the name of a key file must not be empty");

    /// <returns>Null when no file is given.</returns>
    public KeyRing? Read(ParseResult parse) => KeyFile.ReadAll(parse.GetValue(this) ?? []);
}
