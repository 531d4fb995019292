using AkkaKv.Api;

namespace AkkaKv.Core.Ring;

/// <summary>The label of a cluster that says which programs may join it and open its directories. See ADR 83.</summary>
/// <remarks>The protocol behaves as level 5 under every lower label, because no earlier release is connected then.</remarks>
public enum FormatLevel : byte
{
    /// <summary>Not known yet.</summary>
    None = 0,

    /// <summary>The label of a cluster that is not founded, and of the first releases.</summary>
    Baseline = 1,

    /// <summary>The label of the release that added ordered writes.</summary>
    OrderedWrites = 2,

    /// <summary>The label of the release that added parallel commits.</summary>
    ParallelCommits = 3,

    /// <summary>The messages and objects of peer protocol 9.</summary>
    PromptReaping = 4,

    /// <summary>The messages and objects of peer protocols 10 and 11.</summary>
    OneProtocol = 5,

    /// <summary>No member runs the previous release. Each feature that needs this says why, where it asks for the level.</summary>
    Sixth = 6,
}

/// <summary>The format levels of this release.</summary>
public static class FormatLevels
{
    /// <summary>The highest level that it reads.</summary>
    public const FormatLevel Newest = FormatLevel.Sixth;

    /// <summary>The highest level that the previous release reads.</summary>
    public const FormatLevel Previous = FormatLevel.OneProtocol;
}
