using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Replication;

/// <summary>The responses to requests that no leadership takes.</summary>
internal static class Refusals
{
    public static bool HasResponse(LeaderRequest request) => request.Task is not (ForgetTask or ReleaseTask or RenewTask);

    /// <summary>An earlier sending may have had an effect that the origin must learn of.</summary>
    /// <remarks>A sealed log has no prepare and remembers no commit, which answers each inquiry and each decision.</remarks>
    public static bool MayHaveRun(LeaderRequest request) =>
        request.First is not null && request.Task is not (LocateTask or InquireTask or DecideTask or HoldTask or BlockTask);

    /// <summary>For a log of which this node has no member.</summary>
    /// <param name="isOver">All successors of the log have begun, so it was sealed.</param>
    public static LeaderResponse WithoutMember(LeaderRequest request, bool isOver) => new(
        request.Id.Number,
        !isOver ? LeaderOutcome.NotLeader : MayHaveRun(request) ? LeaderOutcome.Unknown : LeaderOutcome.Sealed,
        Term: 0);
}
