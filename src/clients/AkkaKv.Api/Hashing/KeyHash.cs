using System.IO.Hashing;
using System.Numerics;
using System.Text;

namespace AkkaKv.Api.Hashing;

/// <summary>The way from a key to its partition, for nodes and clients. See docs/concepts/replication.md.</summary>
internal static class KeyHash
{
    /// <summary>The longest canonical form: the length byte, a 64-byte bucket, the longest name.</summary>
    public const int BytesMax = 1 + EntryKey.BucketCharsMax + EntryKey.StoredNameBytesMax;

    public static int LengthOf(string bucket, ReadOnlySpan<byte> name) => 1 + bucket.Length + name.Length;

    /// <summary>Writes the canonical form, which has <see cref="LengthOf"/> bytes, and returns its hash.</summary>
    public static ulong Write(string bucket, ReadOnlySpan<byte> name, Span<byte> canonical)
    {
        canonical[0] = (byte)bucket.Length;
        Encoding.ASCII.GetBytes(bucket, canonical[1..]);
        name.CopyTo(canonical[(1 + bucket.Length)..]);
        return XxHash64.HashToUInt64(canonical);
    }

    // A shift by 64 would be a shift by 0: one partition is split in two steps.
    public static int PartitionOf(ulong hash, int partitions) => (int)(hash >> 1 >> (63 - BitOperations.Log2((uint)partitions)));
}
