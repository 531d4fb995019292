using System.CommandLine;
using System.CommandLine.Help;

namespace AkkaKv.Arguments;

/// <summary>A parsed command line.</summary>
/// <param name="Result">The values. They are complete only without errors.</param>
/// <param name="Errors">The errors, one sentence each.</param>
public sealed record ParsedArguments(ParseResult Result, IReadOnlyList<string> Errors);

/// <summary>
/// Parses the arguments of a program with the rules that all programs of AkkaKv share. An unknown argument is an error
/// and never data: an argument that begins with a dash is an option until <c>--</c>, and an option takes its value from the next
/// argument only when that does not begin with a dash.
/// </summary>
public static class ArgumentParser
{
    // An argument that begins with "@" is a value like any other, not the name of a file with more arguments. "-b5" is not "-b 5".
    private static readonly ParserConfiguration Configuration = new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    /// <summary>Parses the arguments of a program.</summary>
    /// <param name="root">The program's commands.</param>
    /// <param name="arguments">As the program received them.</param>
    /// <param name="otherOptions">Further names to suggest for a misspelled option.</param>
    public static ParsedArguments Parse(RootCommand root, IEnumerable<string> arguments, IEnumerable<string>? otherOptions = null)
    {
        ArgumentNullException.ThrowIfNull(root);
        ArgumentNullException.ThrowIfNull(arguments);
        root.Directives.Clear();
        Prepare(root);
        var options = new OptionReader(root, otherOptions ?? []);
        options.Read([.. arguments]);
        ParseResult result = root.Parse(options.Accepted, Configuration);
        // Otherwise the help would offer "additional arguments", which every command refuses.
        if (result.Action is HelpAction)
            result.CommandResult.Command.TreatUnmatchedTokensAsErrors = true;
        return new ParsedArguments(result, [.. options.Errors, .. ArgumentErrors.Of(result, hasUnknownOptions: options.Errors.Count > 0)]);
    }

    /// <summary>True when the command line contains the option. Its default does not count.</summary>
    public static bool IsGiven(this ParseResult parse, Option option)
    {
        ArgumentNullException.ThrowIfNull(parse);
        return parse.GetResult(option) is { Implicit: false };
    }

    private static void Prepare(Command command)
    {
        // ArgumentErrors words them, with the nearest known name.
        command.TreatUnmatchedTokensAsErrors = false;
        foreach (Option option in command.Options)
        {
            // A switch would take a following "true" as its value; "/h" and "/?" may be keys. One that is on by default needs a value.
            if (option is Option<bool>)
                option.Arity = option.GetDefaultValue() is true ? ArgumentArity.ExactlyOne : ArgumentArity.Zero;
            if (option is HelpOption)
                RemoveSlashes(option.Aliases);
        }

        foreach (Command child in command.Subcommands)
            Prepare(child);
    }

    private static void RemoveSlashes(ICollection<string> aliases)
    {
        foreach (string alias in aliases.Where(alias => alias.StartsWith('/')).ToArray())
            aliases.Remove(alias);
    }
}
