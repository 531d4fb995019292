using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>Tells subscribers the wall clocks of the reachable members.</summary>
internal sealed class PeerClockPublisher
{
    /// <summary>Smaller changes of a member's clock are not pushed: subscribers look for clocks that are minutes apart.</summary>
    private const long ChangeMillisMin = 1_000;

    private readonly List<Address> _subscribers = [];

    public void Subscribe(IActorContext context, Address subscriber, IReadOnlyList<MemberOpinion?> opinions)
    {
        if (!_subscribers.Contains(subscriber))
            _subscribers.Add(subscriber);
        Push(context, opinions);
    }

    /// <summary>Records by how much a member's clock differs from this node's.</summary>
    public void Take(IActorContext context, MemberOpinion opinion, double skewMillis, IReadOnlyList<MemberOpinion?> opinions)
    {
        opinion.SkewMillis = skewMillis;
        long clock = context.WallNow.ToUnixTimeMilliseconds() + (long)skewMillis - (long)context.Now.TotalMilliseconds;
        if (opinion.PushedClockMillis is { } pushed && Math.Abs(clock - pushed) < ChangeMillisMin)
            return;
        opinion.PushedClockMillis = clock;
        Push(context, opinions);
    }

    // Only of reachable members: the clock of another one may have been corrected since.
    public void Push(IActorContext context, IReadOnlyList<MemberOpinion?> opinions)
    {
        if (_subscribers.Count == 0)
            return;
        var clocks = new List<long>();
        foreach (MemberOpinion? opinion in opinions)
        {
            if (opinion is { WasPushedReachable: true, PushedClockMillis: { } clock })
                clocks.Add(clock);
        }

        foreach (Address subscriber in _subscribers)
            context.Send(subscriber, new PeerClocksChanged(clocks));
    }
}
