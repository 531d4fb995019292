using AkkaKv.Api.Spelling;

namespace AkkaKv.Node.Settings;

/// <summary>The result of reading the settings: the options or the errors, and each setting with its origin.</summary>
/// <param name="Options">The options; null when there are errors.</param>
/// <param name="Settings">Every setting that has a value, in the catalog's order.</param>
/// <param name="Errors">The errors, each as text.</param>
internal sealed record OptionsResult(NodeSettings? Options, IReadOnlyList<SettingValue> Settings, IReadOnlyList<string> Errors)
{
    /// <summary>Notes about settings that weaken a guarantee.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}

/// <summary>
/// Makes the options from the settings of all sources, the lowest priority first: defaults, file, environment, flags.
/// It collects all errors, so that one run reports all of them.
/// </summary>
/// <remarks>
/// Member lists are not merged: all members come from the source with the highest priority that
/// lists any. A single setting of a bucket can be overridden by its name.
/// </remarks>
internal static class OptionsReader
{
    /// <summary>Reads the settings.</summary>
    /// <param name="found">The settings of file, environment and flags, lowest priority first.</param>
    /// <param name="earlierErrors">The errors of reading the sources.</param>
    /// <param name="isEmbedded">The node is part of another program, which has the web server.</param>
    public static OptionsResult Read(IEnumerable<SettingValue> found, IEnumerable<string> earlierErrors, bool isEmbedded = false)
    {
        var errors = new List<string>(earlierErrors);
        var values = new Dictionary<string, SettingValue>(StringComparer.Ordinal);
        foreach (var definition in SettingsCatalog.All)
        {
            if (definition is { Default: { } text, Open: false })
                values[definition.Name] = new SettingValue(definition.Name, text, SettingOrigin.Default);
        }

        var members = new List<SettingValue>();
        foreach (var setting in found)
            Take(setting, values, members, errors, isEmbedded);

        foreach (var member in OfHighestSource(members))
            values[member.Name] = member;
        if (errors.Count == 0)
            errors.AddRange(MemberPattern.Faults(values, isEmbedded));
        var options = errors.Count == 0 ? new OptionsBuilder(values, errors, isEmbedded).Build() : null;
        return new OptionsResult(errors.Count == 0 ? options : null, Ordered(values), errors);
    }

    private static void Take(
        SettingValue setting, Dictionary<string, SettingValue> values, List<SettingValue> members, List<string> errors, bool isEmbedded)
    {
        // A client in the same program or environment reads and checks this section.
        if (setting.Name.StartsWith("Client:", StringComparison.OrdinalIgnoreCase))
            return;
        if (SettingsCatalog.Find(setting.Name) is not { } known)
        {
            errors.Add(Unknown(setting));
            return;
        }

        var value = setting with { Name = known.Name };
        var rule = isEmbedded && known.Definition.Rule == SettingRule.HttpUrl ? SettingRule.ProgramUrl : known.Definition.Rule;
        if (!known.Definition.Secret)
            value = value with { Text = rule.Normalize(value.Text) };
        if (known.Definition.Secret && SecretFile.Resolve(ref value) is { } unreadable)
            errors.Add(unreadable);
        else if (!(known.Definition.Secret ? StrictText.IsIntact(value.Text) : StrictText.IsName(value.Text)))
            errors.Add($"{known.Name} must be {StrictText.Required} without control characters ({value.Origin}). Correct it there.");
        else if (!rule.Holds(value.Text))
            errors.Add($"{known.Name} must be {rule.Required}; found {Shown(known.Definition, value)} "
                + $"({value.Origin}). Change it there, or remove it for {DefaultOf(known.Definition)}.");
        else if (known.Name.StartsWith(SettingsCatalog.MembersPrefix, StringComparison.Ordinal))
            members.Add(value);
        else
            values[known.Name] = value;
    }

    private static IEnumerable<SettingValue> OfHighestSource(List<SettingValue> members) =>
        members.GroupBy(member => member.Origin.Source).MaxBy(source => source.Key) ?? Enumerable.Empty<SettingValue>();

    private static string Unknown(SettingValue setting)
    {
        var nearest = NearestName.Of(setting.Name, SettingsCatalog.All.Select(known => Personal(known.Name, setting.Name)));
        return $"Unknown setting {setting.Name} ({setting.Origin})."
            + (nearest is null ? "" : $" Did you mean {nearest}?")
            + " `config show` lists all settings.";
    }

    /// <summary>A pattern with the user's own names instead of "*", so that these do not count as differences.</summary>
    private static string Personal(string pattern, string found)
    {
        var own = found.Split(':');
        var parts = pattern.Split(':');
        for (var index = 0; index < parts.Length && index < own.Length; index++)
        {
            if (parts[index] == "*")
                parts[index] = own[index];
        }

        return string.Join(':', parts);
    }

    private static string Shown(SettingDefinition definition, SettingValue value) => definition.Secret ? "another text, which is not shown"
        : value.Text.Length == 0 ? "nothing" : $"\"{UrlSecrets.Hide(value.Text)}\"";

    private static string DefaultOf(SettingDefinition definition) =>
        definition.Default is { Length: > 0 } text ? $"the default {text}" : "no value";

    private static List<SettingValue> Ordered(Dictionary<string, SettingValue> values) =>
        [.. values.Values.OrderBy(Place).ThenBy(value => value.Name, StringComparer.Ordinal)];

    private static int Place(SettingValue value) => SettingsCatalog.All.TakeWhile(known => known.Name != value.Name).Count();
}
