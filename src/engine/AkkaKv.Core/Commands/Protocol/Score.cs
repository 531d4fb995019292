using System.Globalization;
using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>Floating-point numbers as Redis reads and writes them.</summary>
internal static class Score
{
    public const NumberStyles Style = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Accepts "inf" and "infinity" with a sign, but neither NaN nor a number that is too large or too close to 0.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double score)
    {
        ReadOnlySpan<byte> word = text is [(byte)'+' or (byte)'-', ..] ? text[1..] : text;
        score = text is [(byte)'-', ..] ? double.NegativeInfinity : double.PositiveInfinity;
        return Ascii.EqualsIgnoreCase(word, "inf"u8) || Ascii.EqualsIgnoreCase(word, "infinity"u8)
            || (!text.Contains((byte)0) && double.TryParse(text, Style, CultureInfo.InvariantCulture, out score) && IsInRange(text, score));
    }

    /// <exception cref="RedisException">The text is no number.</exception>
    public static double Parse(ReadOnlySpan<byte> text, string error = "ERR value is not a valid float") =>
        TryParse(text, out double score) ? score : throw new RedisException(error);

    /// <summary>The shortest text that reads as the same number. Whole numbers of up to 17 digits have no exponent.</summary>
    public static string Format(double score) => score switch
    {
        double.PositiveInfinity => "inf",
        double.NegativeInfinity => "-inf",
        0 => double.IsNegative(score) ? "-0" : "0",
        _ when double.IsInteger(score) && Math.Abs(score) < 1e17 => ((long)score).ToString(CultureInfo.InvariantCulture),
        _ => score.ToString("R", CultureInfo.InvariantCulture).Replace('E', 'e'),
    };

    private static bool IsInRange(ReadOnlySpan<byte> text, double parsed)
    {
        ReadOnlySpan<byte> mantissa = text.IndexOfAny("eE"u8) is >= 0 and var end ? text[..end] : text;
        return double.IsFinite(parsed) && (parsed != 0 || !mantissa.ContainsAnyInRange((byte)'1', (byte)'9'));
    }
}
