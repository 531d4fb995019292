using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The format levels of a cluster. Neither ever falls, and <see cref="Active"/> is at most <see cref="Required"/>.</summary>
/// <param name="Required">A program must read this level to open a directory with this configuration, or to connect to its node.</param>
/// <param name="Active">The level that the members write.</param>
/// <param name="ActiveSince">The epoch of the founding, or in which the active level or the floors last rose; 0 for none.</param>
/// <param name="OwnersEpoch">The <see cref="RingTopology.OwnersEpoch"/> at that time; 0 for never.</param>
public sealed record ClusterFormats(FormatLevel Required, FormatLevel Active, long ActiveSince, long OwnersEpoch)
{
    /// <summary>The levels before the founding, and of a configuration from a release without levels.</summary>
    public static ClusterFormats Baseline { get; } = new(FormatLevel.Baseline, FormatLevel.Baseline, 0, 0);

    public bool IsRising => Active < Required;
}
