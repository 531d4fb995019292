using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>The parameters of a read that select a part. With only a path the response is a value, and otherwise a page.</summary>
internal static class PartParameters
{
    public static string[] Names { get; } =
        ["path", "limit", "start", "cursor", "reverse", "member", "from", "to", "min", "max", "snapshot", "values"];

    /// <returns>Null when the value is valid, else what it must be.</returns>
    public static string? Read(string name, ReadOnlySpan<char> encoded, ref KvQuery query)
    {
        if (!PercentEncoding.TryDecode(encoded, out byte[]? bytes) || !StrictText.TryDecode(bytes, out string? text))
            return "percent-encoded UTF-8";
        query.Part = With(query.Part ?? new PartQuery(), name, text);
        query.IsPage |= name != "path";
        query.WithPlainValues |= name == "values" && text == "true";
        return query.Part is not null ? null : name switch
        {
            "limit" => $"a whole number from 0 to {PartQuery.LimitMax}",
            "start" => "a whole number",
            "min" or "max" => "a number",
            _ => "\"true\" or \"false\"",
        };
    }

    private static PartQuery? With(PartQuery part, string name, string text) => name switch
    {
        "path" => part with { Path = text },
        "cursor" => part with { Cursor = text },
        "member" => part with { Member = text },
        "from" => part with { From = text },
        "to" => part with { To = text },
        "snapshot" => text == "new" ? part with { BeginsSnapshot = true } : part with { Snapshot = text },
        "limit" when int.TryParse(text, CultureInfo.InvariantCulture, out int limit) => part with { Limit = limit },
        "start" when long.TryParse(text, CultureInfo.InvariantCulture, out long start) => part with { Start = start },
        "min" when ScoreOf(text) is { } score => part with { MinScore = score },
        "max" when ScoreOf(text) is { } score => part with { MaxScore = score },
        "reverse" when text is "true" or "false" => part with { Reverse = text == "true" },
        "values" when text is "true" or "false" => part,
        _ => null,
    };

    private static double? ScoreOf(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double score) ? score : null;
}
