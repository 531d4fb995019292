using System.Globalization;
using AkkaKv.Api.Spelling;
using Microsoft.Extensions.Configuration;

namespace AkkaKv.Client.Options;

/// <summary>Reads settings strictly. The framework's binder would read a deadline of "5" as five days, and refuse "5s".</summary>
internal sealed class SettingReader(IConfigurationSection section)
{
    private readonly HashSet<string> _known = new(StringComparer.OrdinalIgnoreCase);

    private delegate bool Parser<T>(string text, out T value);

    public string? Text(string name)
    {
        _known.Add(name);
        return section[name] is { Length: > 0 } text ? text : null;
    }

    public bool Read(string name, bool absent) => Read(name, absent, "true or false", bool.TryParse);

    public int Read(string name, int absent) => Read(name, absent, "a whole number", int.TryParse);

    public long Read(string name, long absent) => Read(name, absent, "a whole number", long.TryParse);

    public TimeSpan Read(string name, TimeSpan absent) => Read(name, absent, "a duration, such as 500ms, 5s or 00:00:05", TryParse);

    /// <summary>Throws if the section has a setting that was not read.</summary>
    public void RefuseUnknown()
    {
        foreach ((string name, string? value) in section.AsEnumerable(makePathsRelative: true))
        {
            if (value is null || _known.Contains(name))
                continue;
            string advice = NearestName.Of(name, _known) is { } near ? $"Did you mean {near}?" : $"Use {string.Join(", ", _known)}.";
            throw Invalid(name, $"is not a setting. {advice} The URLs belong in ConnectionStrings.");
        }
    }

    public ArgumentException Invalid(string name, string problem) => new($"{section.Path}:{name} {problem}");

    private static bool TryParse(string text, out TimeSpan duration) => text.Count(static letter => letter == ':') == 2
        ? TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out duration)
        : DurationText.TryParse(text, out duration);

    private T Read<T>(string name, T absent, string shape, Parser<T> parse) => Text(name) switch
    {
        null => absent,
        var text => parse(text, out T value) ? value : throw Invalid(name, $"must be {shape}; found '{VisibleText.Of(text)}'."),
    };
}
