using System.Globalization;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Backup.Entries;

/// <summary>The keys from which HiLo generators reserve their numbers. Setting one back would repeat ids.</summary>
internal static class Sequences
{
    public const string Bucket = "strong:sequences";

    public static bool Has(EntryKey key) => key.Bucket == Bucket;

    /// <summary>The last reserved number; null for any other value.</summary>
    public static long? NumberOf(ReadOnlyMemory<byte> value) =>
        long.TryParse(value.Span, CultureInfo.InvariantCulture, out long last) ? last : null;

    /// <summary>Skips numbers of a sequence. Any other entry stays as it is.</summary>
    public static KeyValues Advance(KeyValues entry, long gap)
    {
        if (gap == 0 || !Has(entry.Key) || entry.Values is not [var only] || NumberOf(only.Value) is not { } last)
            return entry;
        string next = long.CreateSaturating((Int128)last + gap).ToString(CultureInfo.InvariantCulture);
        return entry with { Values = [only with { Value = Encoding.UTF8.GetBytes(next) }] };
    }
}
