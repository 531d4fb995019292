#pragma warning disable CS1591 // The attributes name the documented replacements.
using AkkaKv.Api;

namespace AkkaKv.Client;

[Obsolete("Use KvResult<EntrySummary>.")]
public sealed record ContextReply(bool Found, int Siblings, CausalContext? Context, QuorumReport? Quorum, KvError? Error = null)
{
    public static implicit operator ContextReply(KvResult<EntrySummary> head) =>
        new(head.Found, head.Siblings, head.Context, head.Quorum, head.Error);
}

[Obsolete("Use RepairStatus.")]
public sealed record RepairReply(RepairInfo? Repair, bool Joined, bool IsComplete)
{
    internal static (RepairReply? Repair, KvError? Error) PairOf(KvResult<RepairStatus> result) =>
        (result.ValueOrDefault is { } status ? new(status.Repair, status.Joined, status.State != RepairState.Unknown) : null, result.Error);
}
