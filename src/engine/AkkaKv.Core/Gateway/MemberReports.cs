using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Core.Gateway;

/// <summary>Converts the status responses of a node's actors to types of the Api.</summary>
internal static class MemberReports
{
    public static IReadOnlyList<MemberInfo> Of(
        IReadOnlyList<MemberInfo> members,
        MembershipStatusResponse? response,
        AntiEntropyStatusResponse? comparisons,
        IReadOnlyList<HintsInfo> hints)
    {
        var reports = new List<MemberInfo>(members.Count);
        foreach (MemberInfo member in members)
        {
            MemberStatus? status = response?.Members.FirstOrDefault(candidate => candidate.Node.Name == member.Name);
            PeerComparison? comparison = comparisons?.Peers.FirstOrDefault(candidate => candidate.Peer.Name == member.Name);
            HintsInfo? waiting = hints.FirstOrDefault(candidate => candidate.Target == member.Name);
            reports.Add(status is null ? member : member with { Health = HealthOf(status, comparison, waiting) });
        }

        return reports;
    }

    private static MemberHealth HealthOf(MemberStatus status, PeerComparison? comparison, HintsInfo? waiting) => new(
        status.State,
        status.Phi,
        status.HeartbeatAge,
        status.SkewMillis is { } skew ? TimeSpan.FromMilliseconds(skew) : null,
        status.Since,
        waiting?.Keys ?? 0,
        waiting?.Bytes ?? 0,
        comparison?.SinceFinished,
        comparison?.DifferingKeys ?? 0,
        comparison?.PartitionsNeverCompared ?? 0)
    {
        RoundTrip = status.RoundTrip,
    };
}

/// <summary>Sums the pending hints per target over all partitions.</summary>
internal sealed class HintTotals
{
    private readonly SortedDictionary<string, HintsInfo> _targets = new(StringComparer.Ordinal);

    public void Add(HintsStatusResponse response)
    {
        foreach (HintBacklog backlog in response.Backlogs)
        {
            string name = backlog.Target.Name;
            HintsInfo sum = _targets.GetValueOrDefault(name) ?? new HintsInfo(name, 0, 0, TimeSpan.Zero);
            TimeSpan oldest = backlog.OldestAge > sum.OldestAge ? backlog.OldestAge : sum.OldestAge;
            _targets[name] = new HintsInfo(name, sum.Keys + backlog.Keys, sum.Bytes + backlog.Bytes, oldest);
        }
    }

    public IReadOnlyList<HintsInfo> ByTarget() => [.. _targets.Values];
}

/// <summary>Sums the dead keys and the reasons why they wait over all partitions.</summary>
internal sealed class ReapTotals
{
    private readonly SortedDictionary<string, long> _waiting = new(StringComparer.Ordinal);
    private long _dead;

    public void Add(ReapStatusResponse response)
    {
        _dead += response.Dead;
        foreach (ReapWait wait in response.Waiting)
            _waiting[wait.Reason] = _waiting.GetValueOrDefault(wait.Reason) + wait.Keys;
    }

    public ReapInfo Total()
    {
        List<ReapReason> reasons = [.. _waiting.Select(static one => new ReapReason(one.Key, one.Value))];
        reasons.Sort(static (left, right) => right.Keys.CompareTo(left.Keys));
        return new ReapInfo(_dead, reasons);
    }
}
