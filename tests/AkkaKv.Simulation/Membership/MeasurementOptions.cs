using AkkaKv.Core.Membership;

namespace AkkaKv.Simulation.Membership;

/// <summary>The parameters of the measurements.</summary>
internal sealed record MeasurementOptions
{
    public ulong Seed { get; init; } = 1;

    /// <summary>The number of runs for ten nodes; larger clusters have fewer.</summary>
    public int Runs { get; init; } = 1_000;

    /// <summary>Undisturbed operation in which false suspicions are counted.</summary>
    public double NodeDays { get; init; } = 10;

    public IReadOnlyList<int> Nodes { get; init; } = [3, 10, 30, 100, 300, 1_000];

    public IReadOnlyList<int> RoundsNodes { get; init; } = [10, 30, 100, 300, 1_000];

    public IReadOnlyList<int> DetectionNodes { get; init; } = [10, 100];

    public IReadOnlyList<double> Losses { get; init; } = [0.01, 0.10];

    /// <summary>The gossip options of the members.</summary>
    public MembershipOptions Membership { get; init; } = new();

    /// <summary>The age of each node at the start, in ticks.</summary>
    public int AgeTicks { get; init; }

    /// <summary>The file for the diagram of cost and rounds; null for none.</summary>
    public string? Svg { get; init; }

    public MembershipShape ShapeOf(int nodes, double loss, int run = 0) =>
        new(Seed + (ulong)run, nodes, loss) { Options = Membership, AgeTicks = AgeTicks };
}
