using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>The hints of this node, by target and in total.</summary>
internal sealed record HintsBody(IReadOnlyList<HintsInfo> Hints, long Keys, long Bytes, bool IsComplete);

/// <summary>The last repair on command.</summary>
/// <param name="State">Its state.</param>
/// <param name="Joined">Only after POST: true when the repair was already running.</param>
/// <param name="Repair">Its progress; null when there is none or the node did not report in time.</param>
/// <param name="IsComplete">False when the node did not report in time.</param>
internal sealed record RepairBody(RepairState State, bool? Joined, RepairInfo? Repair, bool IsComplete)
{
    public static RepairBody Of(RepairStatus status) =>
        new(status.State, null, status.Repair, IsComplete: status.State != RepairState.Unknown);
}

/// <summary>Deleted and expired keys that are not removed yet, and the reasons.</summary>
internal sealed record TombstonesBody(long Dead, IReadOnlyList<ReapReason> Waiting, bool IsComplete);
