using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// Reports the latency of clients' requests to this node's anti-entropy and transfer actors once a second, while there are
/// requests and for a minute afterwards, so that these actors return to full speed.
/// </summary>
internal sealed class ForegroundReport
{
    private const int IdlePeriodsMax = 60;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly ForegroundMeter _reads = new();
    private readonly ForegroundMeter _writes = new();
    private bool _isDue;
    private int _idlePeriods;

    public void Record(IActorContext context, RequestKind kind, TimeSpan latency)
    {
        (kind == RequestKind.Read ? _reads : _writes).Record(latency);
        _idlePeriods = 0;
        Schedule(context);
    }

    public void OnDue(IActorContext context)
    {
        _isDue = false;
        ForegroundLatency reads = _reads.EndPeriod();
        ForegroundLatency writes = _writes.EndPeriod();
        ForegroundLatency slower = Slowness(reads) > Slowness(writes) ? reads : writes;
        context.Send(new Address(context.Self.Node, ActorRole.AntiEntropy, 0), slower);
        context.Send(new Address(context.Self.Node, ActorRole.Transfer, 0), slower);
        if (++_idlePeriods <= IdlePeriodsMax)
            Schedule(context);
    }

    // How far the latency exceeds the limit at which anti-entropy slows down.
    private static TimeSpan Slowness(ForegroundLatency latency) => latency.Recent - (latency.Usual * 2);

    private void Schedule(IActorContext context)
    {
        if (_isDue)
            return;
        _isDue = true;
        context.StartTimer(Period, new ForegroundDue());
    }
}

/// <summary>Timer: a gateway's period is over.</summary>
internal sealed record ForegroundDue : Message;
