using System.Globalization;

namespace AkkaKv.Api.Buckets;

/// <summary>Numbers as keys of 20 characters that sort as the numbers do. As plain text, "10" sorts before "9".</summary>
public static class NumberKey
{
    private const int Chars = 20;

    /// <summary>The key of a number: its digits after zeros. A negative one is "-" and its distance from the smallest number.</summary>
    public static string Of(long number) => number < 0
        ? string.Create(CultureInfo.InvariantCulture, $"-{number - long.MinValue:D19}")
        : number.ToString("D20", CultureInfo.InvariantCulture);

    /// <summary>The number of a key.</summary>
    /// <exception cref="FormatException">The text is no result of <see cref="Of"/>.</exception>
    public static long Parse(ReadOnlySpan<char> key) =>
        key is { Length: Chars } and ['0' or '-', ..]
        && long.TryParse(key[1..], NumberStyles.None, CultureInfo.InvariantCulture, out long digits)
            ? digits + (key[0] == '-' ? long.MinValue : 0)
            : throw new FormatException($"The key must be {Chars} characters from NumberKey.Of; found \"{key}\".");
}
