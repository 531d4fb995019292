using System.Text;

namespace AkkaKv.Node.Settings;

/// <summary>The output of <c>config show</c>: every setting with its value and its origin.</summary>
internal static class SettingsTable
{
    /// <summary>Lines in three columns; unset settings are listed as such, secrets are not shown.</summary>
    public static string Format(OptionsResult result, bool onlyChanged = false)
    {
        var rows = new List<(string Name, string Value, string Origin)>();
        var shown = result.Settings.ToLookup(setting => SettingsCatalog.Find(setting.Name)!.Value.Definition.Name, StringComparer.Ordinal);
        foreach (var definition in SettingsCatalog.All)
        {
            if (!shown.Contains(definition.Name) && !onlyChanged)
                rows.Add((definition.Name, definition.Open ? definition.Default ?? "(unset)" : "(unset)", "default"));
            foreach (var setting in shown[definition.Name].Where(setting => !onlyChanged || IsChanged(definition, setting)))
                rows.Add((setting.Name, TextOf(definition, setting, result.Options), setting.Origin.ToString()));
        }

        if (rows.Count == 0)
            return "All settings have their defaults.\n";
        var nameWidth = rows.Max(row => row.Name.Length);
        var valueWidth = Math.Min(48, rows.Max(row => row.Value.Length));
        var text = new StringBuilder();
        foreach (var (name, value, origin) in rows)
            text.Append(name.PadRight(nameWidth)).Append("  ").Append(value.PadRight(valueWidth)).Append("  ").Append(origin).Append('\n');
        return text.ToString();
    }

    private static bool IsChanged(SettingDefinition definition, SettingValue setting) =>
        setting.Origin.Source != SettingSource.Default && setting.Text != definition.Default;

    private static string TextOf(SettingDefinition definition, SettingValue setting, NodeSettings? options)
    {
        if (definition.Secret)
            return "(secret)";
        bool isDerived = definition.Default == NodeBudget.Auto && setting.Text == NodeBudget.Auto;
        if (isDerived && setting.Name == "Limits:ValueBytesMax")
            return options is null ? setting.Text : $"{setting.Text} ({options.Limits.ValueBytesMax})";
        return isDerived ? $"{setting.Text} ({NodeBudget.OfProcess.Of(setting.Name)})" : UrlSecrets.Hide(setting.Text);
    }
}
