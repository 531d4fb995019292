using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>All that a <see cref="KeyGate"/> needs for other requests than those of its holder.</summary>
internal sealed class Contention
{
    public GateQueue Waiting { get; } = new();

    public KeyWaiters Waiters { get; } = new();

    public WaiterTurn Turn { get; } = new();

    public KeyInspection Inspection { get; } = new();

    public void OnTick(IActorContext context)
    {
        Inspection.EndPause();
        Waiters.Expire(context.Now);
        Turn.OnTick(context);
        if (Waiting.Count > 0)
            Waiting.TimeOutLate(context);
    }
}
