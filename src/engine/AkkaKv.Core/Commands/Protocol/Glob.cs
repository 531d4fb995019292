namespace AkkaKv.Commands.Protocol;

/// <summary>The patterns of KEYS and SCAN: <c>*</c>, <c>?</c>, <c>[a-z]</c>, <c>[^a]</c>, and a backslash as the escape.</summary>
internal static class Glob
{
    // The longest key, with every byte escaped.
    private const int PatternBytesMax = 33 << 10;

    // Ordinary patterns take a step for each byte of a name, and one for each byte of a class that they try there.
    private const int StepsPerByte = 32;

    /// <summary>The steps that some matches share, beside those that each gets for the bytes of its text.</summary>
    public const long ExtraSteps = 1 << 22;

    /// <exception cref="RedisException">The pattern is too long, or takes too many steps.</exception>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        long stepsLeft = ExtraSteps;
        return TryMatch(pattern, text, ref stepsLeft) ?? throw TooManySteps();
    }

    /// <summary>The items whose names match, in a time that is linear in their size.</summary>
    /// <param name="pattern">Null for all items.</param>
    /// <exception cref="RedisException">The pattern is too long, or takes too many steps.</exception>
    public static IEnumerable<T> Filter<T>(byte[]? pattern, IEnumerable<T> items, Func<T, ReadOnlyMemory<byte>> nameOf)
    {
        long stepsLeft = ExtraSteps;
        return pattern is null ? items : items.Where(item => TryMatch(pattern, nameOf(item).Span, ref stepsLeft) ?? throw TooManySteps());
    }

    /// <summary>The bytes with which all matching names begin.</summary>
    /// <exception cref="RedisException">The pattern is too long.</exception>
    public static byte[] PrefixOf(ReadOnlySpan<byte> pattern)
    {
        RequireLength(pattern);
        List<byte> prefix = [];
        for (int at = 0; at < pattern.Length && !"*?["u8.Contains(pattern[at]); at++)
            prefix.Add(pattern[at] == '\\' && at + 1 < pattern.Length ? pattern[++at] : pattern[at]);
        return [.. prefix];
    }

    public static void RequireLength(ReadOnlySpan<byte> pattern)
    {
        if (pattern.Length > PatternBytesMax)
            throw RedisException.Refused($"a pattern must have at most {PatternBytesMax} bytes; found {pattern.Length}");
    }

    /// <summary>Takes at most the product of the lengths in steps, because it returns only to the last star.</summary>
    /// <returns>Null when the steps are used up.</returns>
    /// <exception cref="RedisException">The pattern is too long.</exception>
    public static bool? TryMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, ref long stepsLeft)
    {
        RequireLength(pattern);
        stepsLeft = Math.Max(0, stepsLeft) + (StepsPerByte * (text.Length + 1L)) + pattern.Length;
        (int at, int read, int afterStar, int readAtStar) = (0, 0, -1, 0);
        while (read < text.Length)
        {
            int before = at;
            bool isStar = at < pattern.Length && pattern[at] == '*';
            bool isMatch = !isStar && at < pattern.Length && MatchesOne(pattern, ref at, text[read]);
            if ((stepsLeft -= Math.Max(1, at - before)) < 0)
                return null;
            if (isStar)
                (afterStar, readAtStar) = (++at, read);
            else if (isMatch)
                read++;
            else if (afterStar >= 0)
                (at, read) = (afterStar, ++readAtStar);
            else
                return false;
        }

        return !pattern[at..].ContainsAnyExcept((byte)'*');
    }

    private static RedisException TooManySteps() =>
        RedisException.TooMuchWork($"the pattern takes more than {ExtraSteps} steps, so nothing was changed. Use a simpler one.");

    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int at, byte value) => pattern[at++] switch
    {
        (byte)'?' => true,
        (byte)'[' => MatchesClass(pattern, ref at, value),
        (byte)'\\' when at < pattern.Length => pattern[at++] == value,
        var literal => literal == value,
    };

    private static bool MatchesClass(ReadOnlySpan<byte> pattern, ref int at, byte value)
    {
        bool isNegated = pattern[at..].StartsWith("^"u8);
        bool isMember = false;
        at += isNegated ? 1 : 0;
        while (at < pattern.Length && pattern[at] != ']')
        {
            (byte low, byte high, int length) = pattern[at..] switch
            {
                [(byte)'\\', var escaped, ..] => (escaped, escaped, 2),
                [var first, (byte)'-', var last, ..] => (Math.Min(first, last), Math.Max(first, last), 3),
                _ => (pattern[at], pattern[at], 1),
            };
            isMember |= value >= low && value <= high;
            at += length;
        }

        at = Math.Min(at + 1, pattern.Length);
        return isMember != isNegated;
    }
}
