using System.Collections;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Node.Settings;

/// <summary>The places settings are read from. Each gives names with colons; what exists is checked later, for all at once.</summary>
internal static class SettingsSources
{
    /// <summary>What begins the name of each environment variable that is read.</summary>
    public const string EnvironmentPrefix = "AKKAKV__";

    private static readonly JsonDocumentOptions JsonOptions = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        AllowDuplicateProperties = false,
    };

    /// <summary>Reads a JSON file in UTF-8; nested objects and arrays become parts of the names.</summary>
    public static IReadOnlyList<SettingValue> File(string path, ICollection<string> errors)
    {
        try
        {
            using var document = JsonDocument.Parse(SmallFile.Read(path, SmallFile.Text), JsonOptions);
            var found = new List<SettingValue>();
            if (document.RootElement.ValueKind == JsonValueKind.Object)
                Flatten(document.RootElement, "", new SettingOrigin(SettingSource.File, path), found);
            else
                errors.Add($"The file {path} must hold one JSON object; found {document.RootElement.ValueKind}.");
            return found;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // Half of a surrogate pair, as in "\ud800", is an InvalidOperationException.
            errors.Add($"The file {path} must be JSON; {JsonErrorText.Of(malformed)}");
        }
        catch (IOException invalid) when (invalid.InnerException is DecoderFallbackException)
        {
            errors.Add($"The file {invalid.Message}");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            errors.Add($"The file {path} cannot be read: {unreadable.Message} Name another one with --config FILE.");
        }

        return [];
    }

    /// <summary>Reads the variables that begin with <see cref="EnvironmentPrefix"/>; "__" means ":".</summary>
    public static IReadOnlyList<SettingValue> Environment(IDictionary variables)
    {
        var found = new List<SettingValue>();
        foreach (DictionaryEntry variable in variables)
        {
            var name = (string)variable.Key;
            if (!name.StartsWith(EnvironmentPrefix, StringComparison.OrdinalIgnoreCase))
                continue;
            var setting = name[EnvironmentPrefix.Length..].Replace("__", ":", StringComparison.Ordinal);
            found.Add(new SettingValue(setting, (string?)variable.Value ?? "", new SettingOrigin(SettingSource.Environment, name)));
        }

        found.Sort((left, right) => string.CompareOrdinal(left.Name, right.Name));
        return found;
    }

    /// <summary>Reads OpenTelemetry's own variable for the collector; AkkaKv's setting takes precedence.</summary>
    public static IReadOnlyList<SettingValue> OpenTelemetry(IDictionary variables)
    {
        const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";
        return variables[Endpoint] is string { Length: > 0 } url
            ? [new SettingValue("Metrics:OtlpEndpoint", url, new SettingOrigin(SettingSource.Environment, Endpoint))]
            : [];
    }

    private static void Flatten(JsonElement element, string name, SettingOrigin origin, List<SettingValue> found)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var property in element.EnumerateObject())
                    Flatten(property.Value, Join(name, property.Name), origin, found);
                break;
            case JsonValueKind.Array:
                var index = 0;
                foreach (var item in element.EnumerateArray())
                    Flatten(item, Join(name, (index++).ToString()), origin, found);
                break;
            case JsonValueKind.Null:
                break;
            default:
                found.Add(new SettingValue(name, element.ToString(), origin));
                break;
        }
    }

    private static string Join(string prefix, string part) => prefix.Length == 0 ? part : $"{prefix}:{part}";
}
