using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A client that appends the numbers of its calls to a strong list, so that votes carry changes of pages.</summary>
internal sealed class StrongListSession(SimWorld world, StrongCalls calls, int number, long durationTicks)
{
    private const int Bursts = 10;

    private readonly RandomSource _random = world.Streams.Of("strong-list-session", number);
    private long _end;

    public bool IsOver { get; private set; }

    public void Start()
    {
        _end = world.Now + durationTicks;
        Continue();
    }

    private void Continue()
    {
        long period = durationTicks / Bursts;
        IsOver = world.Now >= _end || !calls.IsIntact;
        if (!IsOver)
            world.After((_random.Chance(0.4) ? 0 : period - (world.Now % period)) + _random.Micros(10, 20_000), Append);
    }

    private void Append()
    {
        var push = new StrongStep(StepKind.Put, default)
        {
            Value = Encoding.ASCII.GetBytes($$"""[{"op":"push","path":"","values":[{{calls.History.Count}}]}]"""),
            ContentType = ContentTypes.Update,
        };
        calls.Send(push, id: null, tries: 1, _random, _ => Continue());
    }
}
