using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Runs the nodes' <see cref="AttemptLoop"/> on virtual time.</summary>
internal sealed class SimAttempts(SimWorld world, RandomSource random)
{
    /// <param name="attempt">Runs one attempt, and reports its error. No attempt follows a report without one.</param>
    public void Run(AttemptLoop loop, Action<AttemptOptions, Action<KvError?>> attempt, Action done)
    {
        long began = world.Now;
        attempt(loop.Next, OnEnded);

        void OnEnded(KvError? error)
        {
            if (error is not null)
                loop.OnFailure(new FailedAttempt(error), new TimeSpan(world.Now - began));
            if (error is null || loop.Error is not null)
                done();
            else
                world.After(loop.Pause.Ticks + random.Micros(10, 1_000), () => attempt(loop.Next, OnEnded));
        }
    }
}
