using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Cli.Shell;

/// <summary>Reads the duration of an option: more than zero, and at most a hundred years.</summary>
internal static class DurationOption
{
    private static readonly TimeSpan Max = TimeSpan.FromDays(36_500);

    public static Option<TimeSpan?> Of(string name, string description) =>
        new(name) { Description = description, HelpName = "DURATION", CustomParser = Parse };

    /// <summary>As <see cref="Parse"/>, and takes zero.</summary>
    public static TimeSpan? ParseWait(ArgumentResult result) =>
        result.Tokens[0].Value == "0" || (DurationText.TryParse(result.Tokens[0].Value, out TimeSpan span) && span == TimeSpan.Zero)
            ? TimeSpan.Zero
            : Parse(result);

    /// <summary>The parser of an option.</summary>
    public static TimeSpan? Parse(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (DurationText.TryParse(text, out TimeSpan span) && span > TimeSpan.Zero && span <= Max)
            return span;
        string name = (result.Parent as OptionResult)?.Option.Name ?? "The duration";
        result.AddError($"{name} must be {DurationText.Required}; found \"{text}\".");
        return null;
    }
}
