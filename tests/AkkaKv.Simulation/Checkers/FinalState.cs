using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;

namespace AkkaKv.Simulation.Checkers;

/// <summary>The contents of a healed cluster at the end of a run.</summary>
internal sealed class FinalState
{
    /// <summary>The object that each owner holds of each key at the end: by key, then by rank.</summary>
    public List<SiblingSet[]> Objects { get; } = [];

    /// <summary>The last successful read of all replicas, by key.</summary>
    public List<Operation> Reads { get; } = [];

    /// <summary>Objects on nodes that do not own them.</summary>
    public List<StrayObject> Strays { get; } = [];
}

/// <summary>An object on a node that does not own it.</summary>
/// <param name="Key">The index of a key of the workload; −1 for any other key.</param>
internal sealed record StrayObject(NodeId Node, int Key, SiblingSet Object);
