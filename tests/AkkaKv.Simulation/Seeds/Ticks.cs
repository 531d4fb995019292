namespace AkkaKv.Simulation.Seeds;

/// <summary>The unit in which the simulator states virtual times.</summary>
internal static class Ticks
{
    public const long Second = TimeSpan.TicksPerSecond;
}
