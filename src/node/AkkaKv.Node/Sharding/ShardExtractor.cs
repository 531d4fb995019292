using Akka.Cluster.Sharding;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.Node.Sharding;

/// <summary>Finds the entity and the shard of a request: those of its key's partition.</summary>
/// <param name="partitions">Q of the cluster's ring, the same on every member and proxy.</param>
internal sealed class ShardExtractor(int partitions) : IMessageExtractor
{
    /// <inheritdoc/>
    public string? EntityId(object message) =>
        message is IKvKeyRequest { Key: EntryKey key } ? PartitionShards.EntityOf(PartitionShards.PartitionOf(key, partitions)) : null;

    /// <inheritdoc/>
    public object? EntityMessage(object message) => message;

    /// <inheritdoc/>
    public string? ShardId(object message) => EntityId(message) is { } entity ? ShardId(entity, message) : null;

    /// <inheritdoc/>
    public string ShardId(string entityId, object? messageHint = null) =>
        PartitionShards.ShardOf(PartitionShards.PartitionOf(entityId, partitions) ?? 0, partitions);
}
