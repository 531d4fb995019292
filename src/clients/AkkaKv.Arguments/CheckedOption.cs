using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace AkkaKv.Arguments;

/// <summary>Makes options whose values are checked; an error says what is required and what was found.</summary>
public static class CheckedOption
{
    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>, with a default.</summary>
    public static Option<long> Whole(string name, string unit, string description, long min, long max, long otherwise) => new(name)
    {
        Description = description,
        HelpName = unit,
        DefaultValueFactory = _ => otherwise,
        CustomParser = result => Parse<long>(result, number => number >= min && number <= max, $"a whole number from {min} to {max}"),
    };

    /// <summary>A value of one type, converted by <paramref name="parse"/>, which returns null for invalid text.</summary>
    /// <param name="name">The option's name with its dashes.</param>
    /// <param name="unit">The placeholder of the value in the help.</param>
    /// <param name="description">The description in the help.</param>
    /// <param name="required">The requirement on a value: the words after "must be" in an error.</param>
    /// <param name="parse">Converts the text.</param>
    public static Option<T?> Of<T>(string name, string unit, string description, string required, Func<string, T?> parse) => new(name)
    {
        Description = description,
        HelpName = unit,
        CustomParser = result =>
        {
            if (parse(result.Tokens[^1].Value) is { } value)
                return value;
            AddError(result, required);
            return default;
        },
    };

    /// <summary>Text that is used as it is.</summary>
    public static Option<string?> Text(string name, string unit, string description) => Optional<string?>(name, unit, description);

    /// <summary>Any value of the type, without a default.</summary>
    public static Option<T> Optional<T>(string name, string unit, string description) =>
        new(name) { Description = description, HelpName = unit };

    /// <summary>One of the words of <paramref name="choices"/>, which are separated by bars.</summary>
    public static Option<T> Choice<T>(string name, string choices, string description) =>
        Optional<T>(name, choices, description).AcceptOnlyFromAmong(choices.Split('|'));

    /// <summary>One of several words, with a default.</summary>
    public static Option<string> Choice(string name, string choices, string description, string otherwise) =>
        Value(name, choices, description, otherwise).AcceptOnlyFromAmong(choices.Split('|'));

    /// <summary>Any value of the type, with a default.</summary>
    public static Option<T> Value<T>(string name, string unit, string description, T otherwise) =>
        new(name) { Description = description, HelpName = unit, DefaultValueFactory = _ => otherwise };

    /// <summary>On or off.</summary>
    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    private static T Parse<T>(ArgumentResult result, Func<T, bool> fits, string required)
        where T : struct, IParsable<T>
    {
        if (T.TryParse(result.Tokens[^1].Value, CultureInfo.InvariantCulture, out T value) && fits(value))
            return value;
        AddError(result, required);
        return default;
    }

    private static void AddError(ArgumentResult result, string required)
    {
        string name = (result.Parent as OptionResult)?.Option.Name ?? "The argument";
        result.AddError($"{name} must be {required}; found \"{result.Tokens[^1].Value}\".");
    }
}
