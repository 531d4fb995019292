using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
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

    /// <summary>
    /// The same for the values that this replica made: <see cref="ObjectBounds"/>. Default: for the usual largest value, 1 MiB.
    /// </summary>
    public int ShareBytesMax { get; init; } = ObjectBounds.ShareOf(1 << 20);

    /// <summary>The size, with its metadata, past which an update may not enlarge a structured value. Default 1 MiB.</summary>
    public int StructureBytesMax { get; init; } = 1 << 20;

    /// <summary>Damaged records that a partition remembers, to try again those that could not be healed.</summary>
    public int DamagedKeysMax { get; init; } = 1_024;

    /// <summary>Damaged records that a partition heals at a time. Others wait: a failing disk must not flood the other owners.</summary>
    public int HealsMax { get; init; } = 16;

    /// <summary>How long the other owners may take to answer for a damaged record.</summary>
    public TimeSpan HealTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The partition gets a primary before its first ordered write. For nodes whose clients mostly send such writes.</summary>
    public bool ElectsEarly { get; init; }

    /// <summary>The settings of its Merkle tree.</summary>
    public TreeOptions Tree { get; init; } = new();

    /// <summary>The settings of large structured values.</summary>
    public PageOptions Pages { get; init; } = new();

    /// <summary>The largest value from format level 3; null when it stays at <see cref="StructureBytesMax"/>.</summary>
    public int? RaisedValueBytesMax { get; init; }

    /// <summary>Set by <see cref="At"/>.</summary>
    internal int LongNameBytesMax { get; private init; }

    /// <summary>Set by <see cref="At"/>.</summary>
    internal bool MarksRenewals { get; private init; }

    /// <summary>The write has committed.</summary>
    internal bool IsReplay { get; init; }

    /// <summary>Set by <see cref="At"/>.</summary>
    internal WorkLimits Work { get => IsReplay ? WorkLimits.OfReplay : field; private init; } = WorkLimits.OfValues;

    /// <summary>The bounds once the cluster has reached a format level.</summary>
    internal ReplicaOptions At(FormatLevel level) => level.Capabilities().LongNameBytesMax <= LongNameBytesMax ? this : this with
    {
        LongNameBytesMax = level.Capabilities().LongNameBytesMax,
        MarksRenewals = level.Capabilities().RenewalMarks,
        Work = WorkLimits.OfPrimary(ObjectBounds.ShareOf(StructureBytesMax)),
        ShareBytesMax = RaisedValueBytesMax is { } raised ? ObjectBounds.ShareOf(raised) : ShareBytesMax,
    };

    internal int ValueBytesMaxAt(Capabilities capabilities) =>
        capabilities.LargeValues && RaisedValueBytesMax is { } raised ? raised : StructureBytesMax;
}
