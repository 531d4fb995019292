using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>The requests and the blocked clients that wait at a <see cref="KeyGate"/>, and the order in which they get the key.</summary>
/// <remarks>
/// Once the key is free, they pass these stages, and each stops the later ones:
/// 1. *Deferred.* The blocked clients wait for their <see cref="WaiterTurn"/>. Only a woken client that moves its element here may pass.
/// 2. *Inspected.* The <see cref="KeyInspection"/> reads the key, and may wake a blocked client, which then holds it.
/// 3. *Queued.* The requests of the <see cref="GateQueue"/> begin.
/// </remarks>
/// <param name="waitingMax">Bounds the requests, and the blocked clients.</param>
internal sealed class Contention(int waitingMax)
{
    public GateQueue Waiting { get; } = new();

    public KeyWaiters Waiters { get; } = new();

    public WaiterTurn Turn { get; } = new();

    public KeyInspection Inspection { get; } = new();

    public bool OthersWait => Waiting.Count + Waiters.Count > 0;

    public bool IsIdle => !Inspection.IsReading && !OthersWait && Turn.IsIdle;

    /// <summary>The key is about to be offered to its blocked clients.</summary>
    public bool IsServing => Waiters.Count > 0 && !Turn.IsDeferred && (Inspection.IsReading || Inspection.IsDue);

    /// <summary>An inspection or a request may begin, if the key is free.</summary>
    public bool HasNext => IsOpen && Waiting.Count + (Inspection.IsDue ? Waiters.Count : 0) > 0;

    /// <summary>A hold that arrives now overtakes nothing.</summary>
    public bool LetsPass => IsOpen && Waiting.Count == 0 && !Inspection.IsDue && Turn.IsIdle;

    private bool IsOpen => !Inspection.StopsRequests && !Turn.IsDeferred;

    public void Enqueue(IActorContext context, KeyRequest request)
    {
        if (Waiting.Count < waitingMax)
            Waiting.Add(request);
        else
            request.Fail(context, NodeErrors.Busy(context.Self.Node.Name));
    }

    /// <summary>A request has met an intent. It runs again after a read of a majority.</summary>
    public void TakeBack(IActorContext context, KeyRequest request)
    {
        Waiting.TakeBack(request);
        Turn.Begin(context, serve: null);
        Inspection.RequireMajority();
    }

    /// <param name="isWoken">The client holds the key already, so it takes no place.</param>
    public void Await(IActorContext context, KeyRequest request, bool isWoken)
    {
        bool fits = Waiters.Count < waitingMax;
        request.Reply(context, fits ? TransactionReply.Empty : NodeErrors.Busy(context.Self.Node.Name));

        // A repair or a write without an order can bring an element too.
        if (fits && !isWoken && (Waiters.Add(request, context.Now) || context.Now - Inspection.ReadAt > KeyWaiters.RenewalPeriod / 2))
            Inspection.RequireMajority();
    }

    /// <summary>The value may have changed.</summary>
    public void WakeWaiters()
    {
        if (Waiters.Count > 0)
            Inspection.RequireOwnCopy();
    }

    /// <summary>Ends the waits and the requests of these transactions.</summary>
    public void Dismiss(IActorContext context, Predicate<TransactionId> isMeant)
    {
        Waiters.RemoveAll(isMeant);
        if (Waiting.Count > 0)
            Waiting.TakeAll(one => one.Step is { } step && isMeant(step.Id)).ForEach(one => one.Fail(context, TransactionErrors.Conflict));
    }

    public void OnTick(IActorContext context)
    {
        Inspection.EndPause();
        Waiters.Expire(context.Now);
        Turn.OnTick(context);
        if (Waiting.Count > 0)
            Waiting.TimeOutLate(context);
    }

    /// <summary>Sends all requests to the next primary.</summary>
    public void Close(IActorContext context)
    {
        Waiting.TakeAll(static _ => true).ForEach(request => request.Answer(context, result: null));
        Turn.End(context);
    }
}
