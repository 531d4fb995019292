using System.Buffers;
using System.Globalization;

namespace AkkaKv.Api.Spelling;

/// <summary>
/// Durations as people write them, the same in queries, JSON and options: <c>500ms</c>, <c>2s</c>, <c>1.5m</c>, <c>12h</c>,
/// <c>7d</c>. A number without a unit is refused, because some people would mean seconds and others milliseconds.
/// </summary>
internal static class DurationText
{
    /// <summary>The requirement on such text, for error messages.</summary>
    public const string Required = "a number with its unit, such as 500ms, 2s, 10m, 12h or 7d";

    private static readonly SearchValues<char> NumberChars = SearchValues.Create("0123456789.");

    /// <summary>Whole milliseconds with their unit, as <see cref="TryParse"/> reads them; a negative duration has a minus.</summary>
    public static string Format(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.Ticks / TimeSpan.TicksPerMillisecond}ms");

    /// <summary>In the largest unit that is exact: <c>90m</c>.</summary>
    public static string Shortest(TimeSpan duration) => duration switch
    {
        { Milliseconds: not 0 } => Format(duration),
        { Seconds: not 0 } => $"{(long)duration.TotalSeconds}s",
        { Minutes: not 0 } => $"{(long)duration.TotalMinutes}m",
        { Hours: not 0 } => $"{(long)duration.TotalHours}h",
        _ => $"{duration.Days}d",
    };

    /// <summary>Reads a number with its unit; it may be zero, and never negative.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out TimeSpan duration)
    {
        duration = default;
        int end = text.IndexOfAnyExcept(NumberChars);
        if (end <= 0 || !char.IsAsciiDigit(text[0]) || !char.IsAsciiDigit(text[end - 1]))
            return false;
        long unitTicks = text[end..] switch
        {
            "ms" => TimeSpan.TicksPerMillisecond,
            "s" => TimeSpan.TicksPerSecond,
            "m" => TimeSpan.TicksPerMinute,
            "h" => TimeSpan.TicksPerHour,
            "d" => TimeSpan.TicksPerDay,
            _ => 0,
        };
        if (unitTicks == 0
            || !decimal.TryParse(text[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number)
            || number > TimeSpan.MaxValue.Ticks / unitTicks)
            return false;
        duration = TimeSpan.FromTicks((long)(number * unitTicks));
        return true;
    }
}
