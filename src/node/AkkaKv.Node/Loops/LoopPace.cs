namespace AkkaKv.Node.Loops;

/// <summary>Decides when an event loop looks for further input before it sends or sleeps. See ADR 54.</summary>
internal sealed class LoopPace
{
    private const int BusyInputsMin = 4;
    private const int BusyTurns = 16;

    // Other loops give the core back sooner. A thread that computes keeps it for its whole time slice.
    private const long SlowYieldTicks = TimeSpan.TicksPerMillisecond;

    // A quick yield pays off 1, so a slow one now and then, as during a garbage collection, causes no pause.
    private const int DebtOfSlowYield = 8;
    private const int DebtMax = 4 * DebtOfSlowYield;
    private const long PauseTicks = TimeSpan.TicksPerSecond / 2;

    private int _busyTurns;
    private int _debt;
    private long _pausedUntil;

    /// <summary>A recent turn had several inputs, so further ones are probably on their way.</summary>
    public bool IsBusy => _busyTurns > 0;

    public void OnTurn(int inputs) => _busyTurns = inputs >= BusyInputsMin ? BusyTurns : Math.Max(0, _busyTurns - 1);

    public bool MayYield(long nowTicks) => IsBusy && nowTicks >= _pausedUntil;

    /// <summary>Input wakes a sleeping loop at once, but not one that has yielded. So slow yields pause all further ones.</summary>
    public void OnYielded(long fromTicks, long toTicks)
    {
        _debt = Math.Clamp(_debt + (toTicks - fromTicks > SlowYieldTicks ? DebtOfSlowYield : -1), 0, DebtMax);
        if (_debt == DebtMax)
            _pausedUntil = toTicks + PauseTicks;
    }
}
