using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace AkkaKv.Cli.Shell;

/// <summary>Reads the size of an option in bytes: a number with its unit, or "none" for 0.</summary>
internal static class SizeOption
{
    public static Option<long?> Of(string name, string description) =>
        new(name) { Description = description, HelpName = "SIZE", CustomParser = result => Parse(name, result) };

    private static long? Parse(string name, ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (text == "none")
            return 0;
        int end = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        if (UnitOf(text[end..]) is { } unit
            && decimal.TryParse(text.AsSpan(0, end), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number)
            && number <= long.MaxValue / unit && number * unit >= 1)
            return (long)(number * unit);
        result.AddError($"{name} must be a size with its unit, such as 500MB, 2GB or 1.5GiB, or none; found \"{text}\".");
        return null;
    }

    private static long? UnitOf(string text) => text.ToUpperInvariant() switch
    {
        "B" => 1,
        "KB" => 1_000,
        "MB" => 1_000_000,
        "GB" => 1_000_000_000,
        "TB" => 1_000_000_000_000,
        "KIB" => 1L << 10,
        "MIB" => 1L << 20,
        "GIB" => 1L << 30,
        "TIB" => 1L << 40,
        _ => null,
    };
}
