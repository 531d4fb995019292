using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>What a data directory remembers about keys that it may lack. A complete one without such buckets has no record.</summary>
/// <remarks>The bytes: version (1), completeness (1), the number of buckets (varint), and their hashes (8 each).</remarks>
/// <param name="Buckets">For each bucket with an N of its own, <see cref="HashOf"/>; ascending.</param>
public sealed record RefillRecord(Completeness Completeness, IReadOnlyList<ulong> Buckets)
{
    public const string FactName = "replicas/refill";

    private const byte Version = 1;

    public static ulong HashOf(string bucket, int n) => StableHash.Of([(byte)n, .. Encoding.UTF8.GetBytes(bucket)]);

    /// <summary>A record that this release cannot read asks for a refill, which is always safe.</summary>
    public static RefillRecord Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        bool isKnown = reader.Byte() == Version;
        var completeness = (Completeness)reader.Byte();
        ulong[] buckets = new ulong[reader.Count(bytes.Length)];
        for (int index = 0; index < buckets.Length; index++)
            buckets[index] = reader.UInt64();
        return isKnown && reader.IsComplete && completeness <= Completeness.Refilling
            ? new(completeness, buckets)
            : new(bytes.IsEmpty ? Completeness.Complete : Completeness.Refilling, []);
    }

    /// <summary>The record after a further loss.</summary>
    public RefillRecord After(Completeness loss) => loss > Completeness ? this with { Completeness = loss } : this;

    public byte[] Encode()
    {
        if (Completeness == Completeness.Complete && Buckets.Count == 0)
            return [];
        var writer = new ByteWriter(16);
        writer.Byte(Version);
        writer.Byte((byte)Completeness);
        writer.VarInt((ulong)Buckets.Count);
        foreach (ulong bucket in Buckets)
            writer.UInt64(bucket);
        return writer.Written.ToArray();
    }
}
