using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Clients that work for a time, and start their bursts together so that they race.</summary>
/// <param name="continueChance">The chance that a client takes its next step without waiting for the next burst.</param>
internal sealed class BurstSessions(SimWorld world, long durationTicks, int bursts, double continueChance, int pauseMicrosMax = 20_000)
{
    private int _working;

    public bool AreOver => _working == 0;

    /// <summary>Starts one client. It stops early once its replies are no longer checked.</summary>
    /// <param name="step">Calls its argument when it has ended.</param>
    public void Start(RandomSource random, Func<bool> isChecked, Action<Action> step)
    {
        (long end, long period) = (world.Now + durationTicks, durationTicks / bursts);
        _working++;
        Continue();

        void Continue()
        {
            if (world.Now >= end || !isChecked())
                _working--;
            else
                world.After(UntilBurst() + random.Micros(10, pauseMicrosMax), () => step(Continue));
        }

        long UntilBurst() => random.Chance(continueChance) ? 0 : period - (world.Now % period);
    }
}
