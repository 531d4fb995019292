using AkkaKv.Core.Hosting;

namespace AkkaKv.Simulation.Virtual;

/// <summary>
/// Runs the actors of any number of nodes in one thread on virtual time. Work for the present moment runs first, in the order
/// in which it came; then the next event, by time and by the order of scheduling. The same calls give the same run.
/// </summary>
internal sealed class VirtualRuntime(IVirtualWorld world)
{
    private readonly EventHeap _events = new();
    private readonly Queue<Action> _ready = new();

    public IVirtualWorld World { get; } = world;

    /// <summary>Shared by all processes, so that every spawned actor and every call of a run has a number of its own.</summary>
    public ActorNumbers Numbers { get; } = new(first: 1, loops: 1);

    /// <summary>Virtual time since the beginning.</summary>
    public TimeSpan Now => new(NowTicks);

    public long NowTicks { get; private set; }

    /// <summary>Work that waits for the present moment.</summary>
    public bool HasReady => _ready.Count > 0;

    /// <summary>Runs work at the present moment, after the work that waits already.</summary>
    public void Soon(Action work) => _ready.Enqueue(work);

    /// <summary>Runs work later, as an event.</summary>
    public void After(TimeSpan delay, Action work) => At(NowTicks + delay.Ticks, work);

    public void At(long dueTicks, Action work) => _events.Add(dueTicks, work);

    /// <summary>Runs the work of the present moment until none is left.</summary>
    public void Run()
    {
        while (_ready.TryDequeue(out Action? work))
            work();
    }

    /// <summary>Moves to the next event and runs it, without the work that it causes for the same moment.</summary>
    /// <returns>False when there is no event before the limit.</returns>
    public bool TryRunNext(long untilTicks = long.MaxValue)
    {
        if (_events.TakeDue(untilTicks) is not var (due, run))
            return false;
        NowTicks = Math.Max(NowTicks, due);
        run();
        return true;
    }

    /// <summary>Moves the clock without running anything, as for a machine that sleeps.</summary>
    public void Skip(TimeSpan by) => NowTicks += by.Ticks;

    /// <summary>Moves the clock, running everything that falls due.</summary>
    public void Advance(TimeSpan by)
    {
        long until = NowTicks + by.Ticks;
        Run();
        while (TryRunNext(until))
            Run();
        NowTicks = until;
    }
}
