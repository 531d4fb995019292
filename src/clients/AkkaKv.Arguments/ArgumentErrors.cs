using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Arguments;

/// <summary>
/// Writes the errors of commands and values on a command line: the requirement, the text that was found, and the nearest name.
/// </summary>
public static class ArgumentErrors
{
    private const string ConversionFailed = "Cannot parse argument";
    private const string ChoiceFailed = "Must be one of:";

    /// <summary>Whether the option has an error, so that its value can't be read.</summary>
    public static bool IsFaulty(ParseResult parse, Option option)
    {
        ArgumentNullException.ThrowIfNull(parse);
        return parse.Errors.Any(error => OptionOf(error.SymbolResult)?.Option == option);
    }

    /// <summary>The error for an option without a value.</summary>
    public static string ValueMissing(string option) =>
        $"{option} must be followed by a value; found nothing. Write {option} VALUE or {option}=VALUE.";

    /// <summary>The errors in the order of the arguments; empty when there is none.</summary>
    /// <param name="parse">The library's result.</param>
    /// <param name="hasUnknownOptions">Whether an argument was left out, so that a command may only seem to lack one.</param>
    internal static IEnumerable<string> Of(ParseResult parse, bool hasUnknownOptions)
    {
        // Words behind an unknown word are its arguments: only the first of them is an error.
        if (parse.UnmatchedTokens.Count > 0)
            yield return UnknownWord(parse.UnmatchedTokens[0], parse.CommandResult.Command);
        bool isComplete = parse.UnmatchedTokens.Count == 0 && !hasUnknownOptions;
        foreach (ParseError error in parse.Errors)
        {
            if (IsCommandMissing(error))
            {
                if (isComplete)
                    yield return CommandMissing(parse.CommandResult.Command);
            }
            else if (isComplete || OptionOf(error.SymbolResult) is not null)
            {
                yield return Worded(error);
            }
        }
    }

    private static string UnknownWord(string word, Command command) => command.Subcommands.Any(child => !child.Hidden)
        ? $"\"{word}\" is not a command." + Suggestion(NearestName.Of(word, CommandNames(command)))
        : $"\"{word}\" is one argument too many.";

    private static string Suggestion(string? nearest) => nearest is null ? " See --help." : $" Did you mean {nearest}?";

    private static bool IsCommandMissing(ParseError error) =>
        error.SymbolResult is CommandResult { Command: { Action: null, Subcommands.Count: > 0 } };

    private static string CommandMissing(Command command) =>
        $"{command.Name} must be followed by a command; found none. There are {string.Join(", ", CommandNames(command))}.";

    private static IEnumerable<string> CommandNames(Command command) =>
        command.Subcommands.Where(child => !child.Hidden).Select(child => child.Name);

    private static string Worded(ParseError error)
    {
        if (OptionOf(error.SymbolResult) is not { Tokens.Count: > 0 } result)
            return error.Message;
        string name = result.Option.Name;
        string found = result.Tokens[^1].Value;
        int choices = error.Message.IndexOf(ChoiceFailed, StringComparison.Ordinal);
        if (choices >= 0)
            return $"{name} must be one of {Choices(error.Message[(choices + ChoiceFailed.Length)..])}; found \"{found}\".";
        return error.Message.StartsWith(ConversionFailed, StringComparison.Ordinal)
            ? $"{name} must be {Required(result.Option.ValueType)}; found \"{found}\"."
            : error.Message;
    }

    // The library lists them on lines of their own, each in quotes.
    private static string Choices(string lines) => string.Join(
        ", ", lines.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(line => line.Trim('\'')));

    private static string Required(Type type) => Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type) switch
    {
        TypeCode.Double or TypeCode.Single or TypeCode.Decimal => "a number",
        TypeCode.Boolean => "true or false",
        _ => "a whole number in range",
    };

    private static OptionResult? OptionOf(SymbolResult? result) => result as OptionResult ?? result?.Parent as OptionResult;
}
