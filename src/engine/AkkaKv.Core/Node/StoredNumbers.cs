using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Ids;

namespace AkkaKv.Core.Node;

/// <summary>Reads from a node's stored state which numbers it may have issued.</summary>
public static class StoredNumbers
{
    /// <param name="factOf">Returns the durable fact with a name, or no bytes.</param>
    public static NumberFloors OfFacts(Func<string, ReadOnlyMemory<byte>> factOf)
    {
        long millis = SnowflakeMark.TryDecode(factOf(IdActor.FactName), out SnowflakeMark? mark) ? mark!.MarkUnixMillis : 0;
        var own = new NumberFloors(0, Math.Max(BoundOf(CounterOptions.TicketsFact), BoundOf(CounterOptions.IncrementFact)), millis);
        return ConfigurationCodec.TryDecode(factOf(ConfigurationStore.FactName), out var agreed) ? own.Merge(agreed.Floors) : own;

        long BoundOf(string name) => CounterMark.TryDecode(factOf(name), out CounterMark? counter) ? counter!.Bound : 0;
    }

    /// <summary>The generations and settings of buckets that the node knew.</summary>
    public static BucketCatalog BucketsOf(Func<string, ReadOnlyMemory<byte>> factOf) =>
        ConfigurationCodec.TryDecode(factOf(ConfigurationStore.FactName), out var agreed) ? agreed.Buckets : BucketCatalog.Empty;

    /// <summary>The ring that the node knew; null for none.</summary>
    public static RingSnapshot? RingOf(Func<string, ReadOnlyMemory<byte>> factOf) =>
        ConfigurationCodec.TryDecode(factOf(ConfigurationStore.FactName), out var agreed) ? RingSnapshot.Of(agreed.Ring) : null;

    /// <summary>For a register, for the floor of a partition's reaped registers, or for its term.</summary>
    public static NumberFloors OfStrongKey(StoreKey key, SiblingSet stored) =>
        new(RegisterState.Of(stored).Promised * (RegisterState.IsTermKey(key) ? NumberFloors.RoundsPerSecond : 1), 0, 0);
}
