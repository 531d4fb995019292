using System.IO.Hashing;
using System.Text;
using AkkaKv.Api.Hashing;

namespace AkkaKv.Persistence.Storage;

/// <summary>Names keys so that they share a partition. A tag in braces does that too, but its writes cost three times as much.</summary>
internal static class Placement
{
    // Part of the format. With more partitions than this, a range has several.
    private const int Ranges = 256;
    private const int SuffixChars = 4;

    public static int RangeOf(string bucket, string key) => RangeOf(bucket, Encoding.ASCII.GetBytes(key));

    public static int RangeOf(string bucket, ReadOnlySpan<byte> key) =>
        KeyHash.PartitionOf(KeyHash.Write(bucket, key, stackalloc byte[KeyHash.LengthOf(bucket, key)]), Ranges);

    /// <summary>The name with the first suffix that puts it into the range of another key.</summary>
    public static string Near(string bucket, string other, string name)
    {
        int range = RangeOf(bucket, other);
        byte[] key = Encoding.ASCII.GetBytes($"{name}.{new string('a', SuffixChars)}");
        Span<byte> canonical = stackalloc byte[KeyHash.LengthOf(bucket, key)];
        ulong hash = KeyHash.Write(bucket, key, canonical);
        for (int suffix = 1; KeyHash.PartitionOf(hash, Ranges) != range; suffix++)
        {
            for (int digit = 0; digit < SuffixChars; digit++)
                canonical[^(digit + 1)] = (byte)('a' + ((suffix >> (4 * digit)) & 15));
            hash = XxHash64.HashToUInt64(canonical);
        }

        return Encoding.ASCII.GetString(canonical[^key.Length..]);
    }
}
