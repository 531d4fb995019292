using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Node.Sharding;

/// <summary>
/// How partitions map to the entities and shards of the shard type <see cref="TypeName"/>. An entity is a partition. A shard is a
/// run of neighbouring partitions: one each up to <see cref="ShardsMax"/> partitions, more beyond, because every shard costs the
/// shard coordinator state and messages.
/// </summary>
internal static class PartitionShards
{
    /// <summary>The name of the shard type.</summary>
    public const string TypeName = "akkakv-replica";

    /// <summary>The most shards of a cluster.</summary>
    public const int ShardsMax = 256;

    /// <summary>The entity of a partition.</summary>
    public static string EntityOf(int partition) => partition.ToString(CultureInfo.InvariantCulture);

    /// <summary>The partition of an entity. Null when the ring has no such entity.</summary>
    public static int? PartitionOf(string entity, int partitions) =>
        int.TryParse(entity, NumberStyles.None, CultureInfo.InvariantCulture, out int partition) && partition < partitions
            ? partition
            : null;

    /// <summary>The partition of a key. An invalid key belongs to partition 0, whose entity responds with the error.</summary>
    public static int PartitionOf(EntryKey key, int partitions) => StoreKey.CanBe(key.Bucket, key.Name.Span)
        ? new Token(StoreKey.Of(key.Bucket, key.Name.Span).Hash).PartitionIn(partitions)
        : 0;

    /// <summary>The shard of a partition.</summary>
    public static string ShardOf(int partition, int partitions) => EntityOf(partition / PartitionsPerShard(partitions));

    /// <summary>The first partition of a partition's shard.</summary>
    public static int FirstPartitionOf(int partition, int partitions)
    {
        int perShard = PartitionsPerShard(partitions);
        return partition / perShard * perShard;
    }

    /// <summary>
    /// The first partition of a shard. Its owners in the ring decide where the shard is placed. Null for an unknown
    /// shard.
    /// </summary>
    public static int? FirstPartitionOf(string shard, int partitions)
    {
        int perShard = PartitionsPerShard(partitions);
        return PartitionOf(shard, partitions / perShard) is { } number ? number * perShard : null;
    }

    private static int PartitionsPerShard(int partitions) => Math.Max(1, partitions / ShardsMax);
}
