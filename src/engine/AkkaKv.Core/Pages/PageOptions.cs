using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>The bounds of paged values. See ADR 93.</summary>
public sealed record PageOptions
{
    public PageShape Shape { get; init; } = PageShape.Default;

    /// <summary>The memory of one event loop: half for decoded pages, half for changes that are not folded into pages yet.</summary>
    public long CacheBytes { get; init; } = 64 << 20;

    /// <summary>Every write repeats the changes in the head. Past this size they move to a page of the change list.</summary>
    public int HeadBytesMax { get; init; } = 256;

    /// <summary>A change list is folded at this many changed places. More share more of the upper pages, but open slower.</summary>
    public int ChangeListPlacesMax { get; init; } = 2048;

    /// <summary>A change list is folded at this size, or at that of its value.</summary>
    public int ChangeListBytesMax { get; init; } = 1 << 20;

    /// <summary>Further memory of an event loop for long strings that are edited, which count twice their length.</summary>
    public long StringBytes { get; init; }

    /// <summary>The pages that background work reads or writes at a time, so that requests run in between.</summary>
    public int StepPages { get; init; } = 64;

    /// <summary>The entries of one response to a replica that catches up.</summary>
    public int FetchBytes { get; init; } = 256 << 10;

    /// <summary>The wait for such a response.</summary>
    public TimeSpan FetchTimeout { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>What the repairs of one event loop fetch from other datacenters; 0 for no limit.</summary>
    public long FarBytesPerSecondMax { get; init; } = 8 << 20;

    /// <summary>The time between two looks at the values that have change lists or unused pages.</summary>
    public TimeSpan UpkeepInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Unused pages stay this long, for the requests that still read an older version.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Only owners count for the quorum of a larger value. A change is no copy: it is lost with its base.</summary>
    public int WholeHintBytesMax { get; init; } = 3 << 20;
}
