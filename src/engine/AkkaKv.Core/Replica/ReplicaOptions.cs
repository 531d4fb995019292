using AkkaKv.Commands.Values;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.Replica;

/// <summary>The bounds of a replica.</summary>
/// <param name="SiblingsMax">A client's write that would leave more concurrent values than this is refused.</param>
/// <param name="UnderWayMax">
/// Requests that one partition works on at a time; past it the reply is <see cref="ReplicaOutcome.Busy"/>.
/// </param>
/// <param name="ObjectBytesMax">
/// A client's write that would leave several values of more bytes than this together is refused as too many siblings. Default 48 MiB.
/// </param>
public sealed record ReplicaOptions(int SiblingsMax = 100, int UnderWayMax = 16_384, int ObjectBytesMax = 48 << 20)
{
    /// <summary>
    /// Keys written while the partition is cleared that are remembered, in 20 bytes each. Past it, no key is removed until the
    /// owners are compared again. The default is more than requests with a larger N write during one comparison.
    /// </summary>
    public int ClearingKeysMax { get; init; } = 65_536;

    /// <summary>The largest value. Default 1 MiB.</summary>
    public int ValueBytesMax { get; init; } = 1 << 20;

    /// <summary>The same for all values of a key that this replica made: <see cref="ObjectBounds"/>.</summary>
    public int ShareBytesMax { get => field == 0 ? ObjectBounds.ShareOf(ValueBytesMax) : field; init; }

    /// <summary>The largest piece of an upload, and the size of a structured value that needs no pages. Default 1 MiB.</summary>
    public int StructureBytesMax { get; init; } = 1 << 20;

    /// <summary>Damaged records that a partition remembers, to try again those that could not be healed.</summary>
    public int DamagedKeysMax { get; init; } = 1_024;

    /// <summary>Damaged records that a partition heals at a time. Others wait: a failing disk must not flood the other owners.</summary>
    public int HealsMax { get; init; } = 16;

    /// <summary>How long the other owners may take to answer for a damaged record.</summary>
    public TimeSpan HealTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The node has a port for Redis or memcached, so it is ready only when commands succeed.</summary>
    public bool ServesCommands { get; init; }

    /// <summary>The settings of its Merkle tree.</summary>
    public TreeOptions Tree { get; init; } = new();

    /// <summary>The settings of large structured values.</summary>
    public PageOptions Pages { get; init; } = new();

    /// <summary>The first value of <see cref="RingFence.IsClosed"/>.</summary>
    internal bool BeginsClosed { get; init; }

    /// <summary>The write has committed.</summary>
    internal bool IsReplay { get; init; }

    /// <summary>What one step may copy or change, because that keeps an event loop.</summary>
    internal int StepBytesMax => ObjectBounds.ShareOf(StructureBytesMax);

    internal WorkLimits Work => IsReplay ? WorkLimits.OfReplay : field ??= WorkLimits.OfPrimary(StepBytesMax);
}
