using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>How far the members have removed the bytes of deleted values from their files. See docs/operating/erasure.md.</summary>
/// <param name="Id">Names the purge; null for the latest one of each member, on command or not.</param>
/// <param name="Members">Ordered by name.</param>
public sealed record PurgeStatus(string? Id, IReadOnlyList<MemberPurge> Members)
{
    /// <summary>Running while any member is, and clean only if all are.</summary>
    public PurgeState State => Members.Any(static member => member.State == PurgeState.Running) ? PurgeState.Running
        : Members.Any(static member => member.State == PurgeState.Incomplete) ? PurgeState.Incomplete
        : Members.Count > 0 && Members.All(static member => member.State == PurgeState.Clean) ? PurgeState.Clean
        : PurgeState.None;
}

/// <summary>The purge of one member.</summary>
/// <param name="Name">The member.</param>
/// <param name="State">Whether it runs, or how it has ended.</param>
/// <param name="Percent">0 to 100.</param>
/// <param name="Activity">What it does or waits for; empty unless it runs.</param>
/// <param name="Remains">One sentence for each place that may still have deleted bytes.</param>
public sealed record MemberPurge(string Name, PurgeState State, int Percent, string Activity, IReadOnlyList<string> Remains)
{
    /// <summary>When it ended, by the member's clock; null before.</summary>
    public DateTimeOffset? FinishedAt { get; init; }

    internal static MemberPurge Failed(string name, string reason) => new(name, PurgeState.Incomplete, 0, "", [reason]);
}

/// <summary>The state of a purge.</summary>
[JsonConverter(typeof(EnumTextConverter<PurgeState>))]
public enum PurgeState
{
    /// <summary>There has been none since the member's start.</summary>
    None,

    /// <summary>It runs, or waits for the end of an earlier one.</summary>
    Running,

    /// <summary>No file has the bytes of a value that was gone when it began.</summary>
    Clean,

    /// <summary>It has ended, and <see cref="MemberPurge.Remains"/> names what is left.</summary>
    Incomplete,
}
