using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Counts the timers and the requests that a workload still waits for.</summary>
internal sealed class OpenSteps(SimWorld world)
{
    private int _open;

    public bool AreOver => _open == 0;

    /// <summary>The callback for a request that is being sent.</summary>
    public Action<Message?> Awaiting(Action<Message?> answered)
    {
        _open++;
        return reply =>
        {
            _open--;
            answered(reply);
        };
    }

    public void Later(long ticks, Action step)
    {
        _open++;
        world.After(ticks, () =>
        {
            _open--;
            step();
        });
    }
}
