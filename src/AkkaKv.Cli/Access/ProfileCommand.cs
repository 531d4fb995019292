using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Access;

/// <summary><c>akkakv profile</c>: names for clusters. It contacts no node, and neither prints nor replaces a stored token.</summary>
internal sealed class ProfileCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _name = new("PROFILE") { Description = "The profile's name." };
    private readonly ProfileDirectory _directory = new(terminal);

    public Command Build() => new("profile", "Names clusters, and selects the one that commands use.")
    {
        new Verb("list", "Lists the profiles; * marks the one in use.", List),
        new Verb("set", "Stores -e, --ca, --cert and --token-file under a name.", parse => Change(parse, Set)) { _name },
        new Verb("use", "Selects the profile of later commands, in all shells.", parse => Change(parse, Use)) { _name },
        new Verb("remove", "Deletes a profile that has no stored token.", parse => Change(parse, Remove)) { _name },
    };

    private static void RefuseLogin(ProfileFile file)
    {
        if (file.Read() is { Token: not null })
            throw new UsageException($"the profile contains a token, which would be lost. Run 'akkakv logout --profile {file.Name}' first");
    }

    private static UsageException Unknown(ProfileFile file) => new($"there is no profile '{file.Name}'. See 'akkakv profile list'");

    private static string Remove(ParseResult parse, ProfileFile file)
    {
        if (!File.Exists(file.Location))
            throw Unknown(file);
        RefuseLogin(file);
        File.Delete(file.Location);
        return $"Deleted the profile '{file.Name}'.";
    }

    private void Change(ParseResult parse, Func<ParseResult, ProfileFile, string> change)
    {
        var file = new ProfileFile(terminal, parse.GetRequiredValue(_name));
        string detail = change(parse, file);
        connection.PrintResult(parse, new { profile = file.Name, detail }, () => TextPrinter.ForOut(terminal).WriteLine(detail));
    }

    private string Set(ParseResult parse, ProfileFile file)
    {
        RefuseLogin(file);
        var options = new AkkaKvClientOptions
        {
            Endpoints = ConnectionFlags.ParseUrls(connection.Flagged(parse)) ?? throw new UsageException("give a node's URL with -e"),
            Security = connection.Security.Flagged(parse),
        };

        // Creating a client checks the options and their files.
        connection.Connect(options).Dispose();
        file.Write(LoginCommand.ProfileOf(options, created: null, isFirst: false));
        string next = _directory.Selected() == file.Name ? "" : $" Select it with 'akkakv profile use {file.Name}'.";
        return $"Stored the profile '{file.Name}'.{next}";
    }

    private string Use(ParseResult parse, ProfileFile file)
    {
        if (file.Read() is null && file.Name != ProfileDirectory.DefaultName)
            throw Unknown(file);
        _directory.Select(file.Name);
        foreach (string variable in connection.SetVariables())
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {variable} takes precedence in this shell. Unset it", Tone.Attention);
        return $"Selected the profile '{file.Name}'.";
    }

    private void List(ParseResult parse)
    {
        string used = connection.ProfileOf(parse).Name;
        Entry[] entries = [.. _directory.Names().Select(name => EntryOf(name, name == used))];
        if (connection.IsJson(parse))
            JsonText.Print(terminal, entries);
        else if (entries.Length == 0)
            TextPrinter.ForOut(terminal).WriteLine("There are no profiles. Run 'akkakv profile set NAME -e URL' or 'akkakv login'.");
        else
            TablePrinter.ForOut(terminal).Print(["PROFILE", "LOGIN", "ENDPOINTS"], entries.Select(static entry => entry.Cells()));
    }

    private Entry EntryOf(string name, bool isUsed)
    {
        try
        {
            var file = new ProfileFile(terminal, name);
            AkkaKvClientOptions options = (file.Read() ?? throw Unknown(file)).ToOptions();
            return new Entry(name, isUsed, SecurityFlags.LoginKindOf(options.Security), options.Endpoints, null);
        }
        catch (UsageException unusable)
        {
            return new Entry(name, isUsed, "", [], unusable.Message);
        }
    }

    private sealed record Entry(string Name, bool IsUsed, string Login, IReadOnlyList<Uri> Endpoints, string? Error)
    {
        public string[] Cells() => [Name + (IsUsed ? " *" : ""), Login, Error ?? string.Join(' ', Endpoints)];
    }
}
