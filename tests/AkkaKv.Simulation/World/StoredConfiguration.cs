using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>The configuration on a node's disk, read before its actors start, as the product's host does.</summary>
internal static class StoredConfiguration
{
    private const string Fact = TopologyActor.FactName;

    /// <returns>Null when the store has none.</returns>
    /// <exception cref="InvalidDataException">The stored bytes are not a configuration.</exception>
    public static ClusterConfiguration? Of(NodeStore store)
    {
        if (!store.Log.TryReadFact(Fact, out ReadOnlyMemory<byte> bytes) || bytes.IsEmpty)
            return null;
        return ConfigurationCodec.TryDecode(bytes, out ClusterConfiguration? configuration)
            ? configuration
            : throw new InvalidDataException($"the fact '{Fact}' must be a configuration; {bytes.Length} other bytes were found");
    }
}
