using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Directories;

/// <summary>The numbers that one counter may issue. Each new claim of a counter has a higher ceiling, which orders them.</summary>
/// <param name="Directory">The directory that knows how many of them are used; 0 for none.</param>
/// <param name="Step">As in <see cref="CounterOptions"/>; 0 when the node has given its numbers up.</param>
public sealed record CounterClaim(NodeId Node, CounterKind Kind, ulong Directory, long Step, long Index, long Ceiling)
{
    /// <summary>Earlier directories of the node may have issued the numbers below it.</summary>
    public long Inherited { get; init; }

    /// <summary>Below it the node may have issued numbers with another step or index, so all counters of the kind skip them.</summary>
    /// <remarks>It is 0 only if the node has never had another step or index.</remarks>
    public long Retired { get; init; }

    public bool Overlaps(long step, long index) => Step != 0 && (Step != step || Index == index);

    /// <summary>Whether a counter that respects this claim also respects the other one.</summary>
    public bool Covers(CounterClaim other) =>
        Kind == other.Kind && Step == other.Step && Index == other.Index && Ceiling > other.Ceiling && Retired >= other.Retired;
}
