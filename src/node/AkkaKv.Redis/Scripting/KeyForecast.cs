using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>Learns which keys a script uses, so that its first round takes those and no others. A wrong guess costs only time.</summary>
/// <remarks>Job queues declare many keys that they rarely use, and derive others, as in KEYS[1] .. ":lock".</remarks>
internal sealed class KeyForecast
{
    /// <summary>A script with more declared or used keys takes the declared ones.</summary>
    public const int KeysMax = 32;

    private const int FirstLessons = 64;
    private const int RunsPerLesson = 7;
    private const int SuffixBytesMax = 32;

    // A bit for each of the latest runs; the lowest is the last one.
    private const uint LastTwoRuns = 0b11;

    // It is replaced as a whole, and the lesson of a concurrent run may be lost.
    private volatile Pattern[] _patterns = [.. Enumerable.Range(0, KeysMax).Select(static index => new Pattern(index, [], UsedIn: 1))];

    private uint _runs;

    /// <summary>True when <see cref="Predict"/> adds a key to the first declared one.</summary>
    public bool ExpectsDerivedKeys =>
        Array.Exists(_patterns, static one => one is { Index: 0, Suffix.Length: > 0 } && (one.UsedIn & LastTwoRuns) == LastTwoRuns);

    /// <summary>Counts a run. It learns from the first ones, and then from a sample.</summary>
    public bool WantsLesson() => _runs++ < FirstLessons || _runs % RunsPerLesson == 0;

    /// <summary>The declared keys that a recent lesson has used, and the derived ones that the last two have.</summary>
    public IEnumerable<byte[]> Predict(byte[][] declared)
    {
        if (declared.Length > KeysMax)
            return declared;
        var keys = new List<byte[]>(declared.Length);
        foreach ((int index, byte[] suffix, uint usedIn) in _patterns)
        {
            if (index < declared.Length && (suffix.Length == 0 || (usedIn & LastTwoRuns) == LastTwoRuns))
                keys.Add(suffix.Length == 0 ? declared[index] : [.. declared[index], .. suffix]);
        }

        return keys;
    }

    public void Learn(byte[][] declared, HashSet<byte[]> used)
    {
        if (declared.Length > KeysMax || used.Count > KeysMax)
            return;
        List<Pattern> next = [.. _patterns.Select(one => one.Index < declared.Length ? one with { UsedIn = one.UsedIn << 1 } : one)];
        foreach (byte[] key in used)
        {
            int index = LongestPrefixOf(key, declared);
            if (index < 0 || key.Length - declared[index].Length > SuffixBytesMax)
                continue;
            byte[] suffix = key[declared[index].Length..];
            if (next.FindIndex(one => one.Index == index && BytesComparer.Instance.Equals(one.Suffix, suffix)) is >= 0 and var known)
                next[known] = next[known] with { UsedIn = next[known].UsedIn | 1 };
            else
                next.Add(new Pattern(index, suffix, UsedIn: 1));
        }

        _patterns = [.. next.Where(static one => (one.Suffix.Length == 0 ? one.UsedIn : one.UsedIn & 1) != 0)];
    }

    private static int LongestPrefixOf(byte[] key, byte[][] declared)
    {
        int longest = -1;
        for (int at = 0; at < declared.Length; at++)
            longest = key.StartsWith(declared[at]) && (longest < 0 || declared[at].Length > declared[longest].Length) ? at : longest;
        return longest;
    }

    private readonly record struct Pattern(int Index, byte[] Suffix, uint UsedIn);
}
