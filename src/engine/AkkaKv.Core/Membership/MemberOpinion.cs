using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>This node's opinion of one other member: the state that follows from its connections and its failure detector.</summary>
internal sealed class MemberOpinion(NodeId node, PhiOptions options)
{
    private bool _wasConnected;
    private bool _suspected;
    private bool _heard;

    public NodeId Node => node;

    public PhiAccrualDetector Detector { get; } = new(options);

    public MemberState State { get; private set; }

    public DateTimeOffset Since { get; set; }

    public double? SkewMillis { get; set; }

    /// <summary>Of its last response to gossip.</summary>
    public TimeSpan? RoundTrip { get; set; }

    /// <summary>Its wall clock minus this node's monotonic clock, as last pushed; null before the first response.</summary>
    public long? PushedClockMillis { get; set; }

    /// <summary>The same from its last quick response, for the <see cref="ClusterClock"/>.</summary>
    public long? ClockReading { get; set; }

    /// <summary>False when the member may have restarted since its <see cref="ClockReading"/>.</summary>
    public bool IsClockCurrent { get; set; }

    public bool IsConnected { get; private set; }

    public bool IsReachable => State == MemberState.Reachable;

    /// <summary>Whether the last pushed snapshot named it reachable.</summary>
    public bool WasPushedReachable { get; set; }

    /// <summary>Reachable, but silent for so long that digests should ask other members about it.</summary>
    public bool IsDoubtful(TimeSpan now) => IsReachable && Detector.Doubts(now);

    public MemberStatus ToStatus(TimeSpan now, ulong incarnation) => new(
        node, State, Detector.Phi(now), _heard ? now - Detector.Last : null, Detector.SuspectAfter, incarnation, SkewMillis, Since)
    {
        RoundTrip = IsReachable ? RoundTrip : null,
    };

    /// <returns>True when the state changed; the same for the methods below.</returns>
    public bool Connected(TimeSpan now)
    {
        IsConnected = _wasConnected = true;
        if (Detector.Last is null)
            Detector.Restart(now);
        return Judge(now);
    }

    public bool Disconnected()
    {
        IsConnected = IsClockCurrent = false;
        return Settle();
    }

    public bool Heard(TimeSpan now, bool isIncarnation)
    {
        _heard = true;
        _suspected = false;
        if (isIncarnation)
            Detector.Restart(now);
        else
            Detector.Heard(now);
        return Settle();
    }

    /// <summary>Updates the suspicion from the silence so far.</summary>
    public bool Judge(TimeSpan now)
    {
        _suspected = Detector.Suspects(now);
        return Settle();
    }

    private bool Settle()
    {
        MemberState before = State;
        if (!IsConnected)
            State = _wasConnected ? MemberState.Disconnected : MemberState.Unknown;
        else
            State = _suspected ? MemberState.Suspected : MemberState.Reachable;
        return State != before;
    }
}
