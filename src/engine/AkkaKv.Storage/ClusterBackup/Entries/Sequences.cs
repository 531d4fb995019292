using AkkaKv.Api;
using AkkaKv.Api.Strong;

namespace AkkaKv.Backup.Entries;

/// <summary>The entries of <see cref="HiLoSequences"/>, which a restore never sets back.</summary>
internal static class Sequences
{
    public static bool Has(EntryKey key) => key.Bucket == HiLoSequences.Bucket;

    public static bool IsAhead(ReadOnlyMemory<byte> present, ReadOnlyMemory<byte> saved) =>
        HiLoSequences.NumberOf(present) > HiLoSequences.NumberOf(saved);

    /// <summary>Skips numbers of a sequence. Any other entry stays as it is.</summary>
    public static KeyValues Advance(KeyValues entry, long gap) =>
        gap != 0 && Has(entry.Key) && entry.Values is [var only] && HiLoSequences.Advanced(only.Value, gap) is { } next
            ? entry with { Values = [only with { Value = next }] }
            : entry;
}
