using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Reaping;

/// <summary>How long this process has reached all members of one settled ring. A reaper shares it with its coordinators.</summary>
/// <remarks>Only while that holds on every member does each message arrive or get lost within the grace.</remarks>
internal sealed class ReapView(bool isSettled)
{
    private bool _isAllowed = isSettled;
    private TimeSpan? _stableSince;
    private TimeSpan _awakeUntil = TimeSpan.MaxValue;

    public RingSnapshot? Ring { get; private set; }

    public ReachabilitySnapshot? Reachability { get; private set; }

    public bool IsShortOfSpace { get; private set; }

    /// <summary>This process has never had another member, so no message from before its start exists.</summary>
    public bool WasAlone { get; private set; } = true;

    /// <summary>During a change of the members, a node that is being filled or not yet cleared may hold an older value.</summary>
    public bool IsSettled => _isAllowed && Ring is { Second: null };

    /// <summary>Why no key can be removed now; null when it can.</summary>
    public string? Obstacle => !IsSettled ? ReapReasons.Changing
        : _stableSince is null ? ReapReasons.Unreachable(Away.Select(static node => node.Name))
        : null;

    private IEnumerable<NodeId> Away =>
        Ring!.MembersInOrder.Select(static member => member.Node).Where(node => !Reaches(node));

    public bool Reaches(NodeId node) => Reachability?.IsReachable(node) is true;

    /// <summary>Takes news about the cluster or the store. Taking the same news again changes nothing.</summary>
    public void Take(Message news, TimeSpan now)
    {
        switch (news)
        {
            case RingChanged changed: Adopt(changed.Ring); break;
            case ReachabilityChanged changed: Reachability = changed.Snapshot; break;
            case ReapingAllowed allowed: _isAllowed = allowed.IsAllowed; break;
            case SpaceChanged space: IsShortOfSpace = space.IsShort; break;
        }

        Review(now);
    }

    /// <summary>A process that misses the next call by that time was suspended, perhaps together with all others.</summary>
    public void ExpectCall(TimeSpan now, TimeSpan latest)
    {
        (_stableSince, _awakeUntil) = (now > _awakeUntil ? null : _stableSince, latest);
        Review(now);
    }

    public bool IsStableFor(TimeSpan time, TimeSpan now) => now <= _awakeUntil && now - _stableSince >= time;

    /// <summary>Whether this node holds a deleted key that a watch may not have read yet. See ADR 162.</summary>
    public bool IsInHistory(IStoreReader store, StoreKey key, TimeSpan grace) =>
        Ring!.Buckets.RetentionOf(key) is { } kept && store.DeadOf(key)?.Age < kept + grace;

    private void Adopt(RingSnapshot ring)
    {
        _stableSince = ring.Epoch == Ring?.Epoch ? _stableSince : null;
        (Ring, WasAlone) = (ring, WasAlone && ring is { MembersInOrder.Count: 1, Second: null });
    }

    private void Review(TimeSpan now) => _stableSince = IsSettled && !Away.Any() ? _stableSince ?? now : null;
}
