using System.Numerics;
using AkkaKv.Api.Hashing;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// A position in the 64-bit hash space, which is divided into Q equal partitions. Q is a power of two and never changes in
/// a cluster's life. A token's partition is its top log2(Q) bits.
/// </summary>
public readonly record struct Token(ulong Value)
{
    /// <summary>The default Q, suitable for clusters of up to a dozen nodes.</summary>
    public const int PartitionsDefault = 256;

    /// <summary>The largest Q.</summary>
    public const int PartitionsMax = 65_536;

    /// <summary>True for a power of two from 1 to <see cref="PartitionsMax"/>.</summary>
    public static bool IsPartitionCount(int partitions) =>
        partitions is >= 1 and <= PartitionsMax && BitOperations.IsPow2(partitions);

    /// <summary>The first token of a partition.</summary>
    public static Token FirstOf(int partition, int partitions)
    {
        RequirePartition(partition, partitions);
        return new Token(partitions == 1 ? 0 : (ulong)partition << (64 - BitOperations.Log2((uint)partitions)));
    }

    /// <summary>The last token of a partition, inclusive.</summary>
    public static Token LastOf(int partition, int partitions) => partition == partitions - 1
        ? new Token(ulong.MaxValue)
        : new Token(FirstOf(partition + 1, partitions).Value - 1);

    /// <summary>The partition of this token, 0 to <paramref name="partitions"/> − 1.</summary>
    public int PartitionIn(int partitions)
    {
        Invariant.Require(IsPartitionCount(partitions), "partitions are a power of two from 1 to 65536", partitions);
        return KeyHash.PartitionOf(Value, partitions);
    }

    private static void RequirePartition(int partition, int partitions)
    {
        Invariant.Require(IsPartitionCount(partitions), "partitions are a power of two from 1 to 65536", partitions);
        Invariant.Require(partition >= 0 && partition < partitions, "a partition is less than their number", partition);
    }
}
