using System.Collections;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>Collects the settings of all sources for one command line.</summary>
internal static class Configuration
{
    /// <summary>The default configuration file.</summary>
    public const string DefaultFile = "appsettings.json";

    /// <summary>Reads file, environment and flags.</summary>
    public static OptionsResult Read(CommandLine line, IDictionary variables, string directory)
    {
        var errors = new List<string>(line.Errors);
        var notes = new List<string>();
        var settings = new List<SettingValue>();
        string? file = FileOf(line, directory);
        if (file is not null)
            settings.AddRange(Distinct(OfFile(file, errors, notes), errors));
        settings.AddRange(SettingsSources.OpenTelemetry(variables));
        settings.AddRange(Distinct(SettingsSources.Environment(variables), errors));
        settings.AddRange(line.Settings);
        OptionsResult result = OptionsReader.Read(settings, errors);
        if (file is not null && line.ConfigFile is null && result.Errors.Any(error => error.Contains(file, StringComparison.Ordinal)))
        {
            notes.Add($"{file} was read because it is in the working directory. If it is not for AkkaKv, choose another one with "
                + "--config FILE.");
        }

        return result with { Notes = notes };
    }

    /// <summary>The full path of the configuration file; null when there is none.</summary>
    public static string? FileOf(CommandLine line, string directory)
    {
        if (line.ConfigFile is { } named)
            return Path.GetFullPath(named, directory);
        var usual = Path.Combine(directory, DefaultFile);
        return File.Exists(usual) ? usual : null;
    }

    private static IEnumerable<SettingValue> OfFile(string file, List<string> errors, List<string> notes)
    {
        IReadOnlyList<SettingValue> found = SettingsSources.File(file, errors);
        return Path.GetFileName(file) == DefaultFile ? SharedFile.OwnSettings(found, file, notes) : found;
    }

    // Names are case-insensitive, so a file and the environment can set a setting twice, without a meaningful order. Of repeated flags
    // the last one counts.
    private static IEnumerable<SettingValue> Distinct(IEnumerable<SettingValue> found, List<string> errors)
    {
        foreach (var same in found.GroupBy(setting => SettingsCatalog.Find(setting.Name)?.Name ?? setting.Name, StringComparer.Ordinal))
        {
            if (same.Skip(1).Any())
            {
                string places = string.Join(" and ", same.Select(each => each.Origin));
                errors.Add($"{same.Key} must be set only once; found {places}. Remove one.");
            }

            yield return same.Last();
        }
    }
}
