using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping;

/// <summary>The receiving sweep may work on a batch, until it calls <see cref="ReapTurns.End"/>.</summary>
internal sealed record ReapTurnBegun : Message;

/// <summary>Lets the sweeps of one event loop take turns, so that a request waits behind one batch and not one of each partition.</summary>
internal sealed class ReapTurns
{
    // The first one has the turn.
    private readonly Queue<Address> _sweeps = new();

    public static ReapTurns Of(IActorContext context) => context.Shared.Find<ReapTurns>() ?? context.Shared.Add(new ReapTurns());

    public void Await(IActorContext context)
    {
        _sweeps.Enqueue(context.Self);
        if (_sweeps.Count == 1)
            context.Send(context.Self, new ReapTurnBegun());
    }

    public void End(IActorContext context)
    {
        Invariant.Require(_sweeps.Dequeue() == context.Self, "only the sweep with the turn ends it", context.Self);
        if (_sweeps.TryPeek(out Address next))
            context.Send(next, new ReapTurnBegun());
    }
}
