using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Expiry;

/// <summary>Reports the expiries of a partition at their times, while the host wants that.</summary>
/// <remarks>
/// The index knows only seconds, and a value is freed later still. So keys are examined ahead, and again at their time, because they may
/// have been deleted or prolonged meanwhile.
/// </remarks>
internal sealed class ExpiryReports
{
    /// <summary>The time between two requests for due keys.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private const long AheadMillis = 1250;

    // The first request after its time removes a strong key, and that looks like a delete.
    private const long StrongLeadMillis = 20;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly HashSet<RecheckDue> _scheduled = [];
    private TimeSpan? _wantedUntil;

    public void Renew(IActorContext context) => _wantedUntil = context.Now + Lease;

    /// <summary>See <see cref="ReplicaExpireRequest.HorizonMillis"/>.</summary>
    public long HorizonOf(IActorContext context) =>
        context.Now < _wantedUntil ? context.ClusterNow.ToUnixTimeMilliseconds() + AheadMillis : 0;

    public void OnExamined(IActorContext context, ReplicaExpireResponse done)
    {
        (long now, long? next) = (context.ClusterNow.ToUnixTimeMilliseconds() + (done.Key.IsStrong ? StrongLeadMillis : 0), null);
        foreach (KeyExpired expiry in done.Expiries)
        {
            if (expiry.AtMillis <= now)
                context.Send(new Address(context.Self.Node, ActorRole.EventLog, 0), expiry);
            else
                next = Math.Min(next ?? long.MaxValue, expiry.AtMillis);
        }

        if (next is { } at && new RecheckDue(done.Key, at) is var due && _scheduled.Add(due))
            context.StartTimer(TimeSpan.FromMilliseconds(at - now + 1), due);
    }

    public void OnRecheckDue(IActorContext context, RecheckDue due)
    {
        _scheduled.Remove(due);
        var request = new ReplicaExpireRequest(due.Key, 0, context.Self) { HorizonMillis = HorizonOf(context), OnlyLists = true };
        context.Send(context.Self with { Role = ActorRole.Replica }, request);
    }

    internal sealed record RecheckDue(StoreKey Key, long AtMillis) : Message;
}
