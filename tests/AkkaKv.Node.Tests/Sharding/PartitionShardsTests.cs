using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Tests.Sharding;

public sealed class PartitionShardsTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(64)]
    [InlineData(256)]
    [InlineData(1_024)]
    [InlineData(65_536)]
    public void Shards_are_runs_of_partitions_and_at_most_256(int partitions)
    {
        var shards = new List<string>();
        for (int partition = 0; partition < partitions; partition++)
        {
            string shard = PartitionShards.ShardOf(partition, partitions);
            if (shards.Count == 0 || shards[^1] != shard)
                shards.Add(shard);
            PartitionShards.PartitionOf(PartitionShards.EntityOf(partition), partitions).ShouldBe(partition);
            PartitionShards.FirstPartitionOf(partition, partitions).ShouldBe(PartitionShards.FirstPartitionOf(shard, partitions).ShouldNotBeNull());
        }

        shards.Count.ShouldBe(Math.Min(partitions, PartitionShards.ShardsMax));
        shards.ShouldBeUnique();
        foreach (string shard in shards)
            PartitionShards.ShardOf(PartitionShards.FirstPartitionOf(shard, partitions).ShouldNotBeNull(), partitions).ShouldBe(shard);
    }

    [Fact]
    public void A_key_belongs_to_the_partition_of_its_hash()
    {
        EntryKey key = EntryKey.FromText("carts", "alice");
        PartitionShards.PartitionOf(key, 256).ShouldBe(new Token(StoreKey.Of("carts", "alice"u8).Hash).PartitionIn(256));
    }

    [Theory]
    [InlineData("", "k")]
    [InlineData("b", "k", 16_385)]
    [InlineData("bücket", "k")]
    public void A_key_out_of_bounds_is_of_partition_0_whose_entity_answers_with_the_error(string bucket, string name, int length = 1) =>
        PartitionShards.PartitionOf(EntryKey.FromText(bucket, name.PadRight(length)), 256).ShouldBe(0);

    [Theory]
    [InlineData("256")]
    [InlineData("-1")]
    [InlineData("x")]
    [InlineData("")]
    public void Other_texts_are_no_entity(string entity) => PartitionShards.PartitionOf(entity, 256).ShouldBeNull();
}
