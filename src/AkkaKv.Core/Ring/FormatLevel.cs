using AkkaKv.Api;

namespace AkkaKv.Core.Ring;

/// <summary>The formats of messages and objects that the members may write. Each level includes the lower ones. See ADR 83.</summary>
public enum FormatLevel : byte
{
    /// <summary>Reported by a release without levels.</summary>
    None = 0,

    /// <summary>The formats of peer protocol 6.</summary>
    Baseline = 1,

    /// <summary>The messages and objects of ordered writes.</summary>
    OrderedWrites = 2,

    /// <summary>The messages and objects of peer protocol 8.</summary>
    ParallelCommits = 3,

    /// <summary>The messages and objects of peer protocol 9.</summary>
    PromptReaping = 4,
}

/// <summary>The format levels of this release.</summary>
public static class FormatLevels
{
    /// <summary>The highest level that it reads.</summary>
    public const FormatLevel Newest = FormatLevel.PromptReaping;

    /// <summary>The highest level that the previous release reads.</summary>
    public const FormatLevel Previous = FormatLevel.ParallelCommits;

    internal static Capabilities Capabilities(this FormatLevel level) => new((int)level);
}
