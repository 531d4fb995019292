using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Draws the options of a run from its seed, as far as the command line leaves them open.</summary>
/// <remarks>Each choice has its own stream, so a flag changes no other choice. Source: Groce et al., "Swarm Testing", 2012.</remarks>
internal sealed record SeedDraw
{
    /// <summary>The flags and faults that the command line names.</summary>
    public SimulationOptions Given { get; init; } = new(0);

    public int? Nodes { get; init; }

    public int? Operations { get; init; }

    public FormatScenario? Formats { get; init; }

    /// <summary>What is not named has its default, so a kept seed does not change with the draw.</summary>
    public bool IsExact { get; init; }

    public SimulationOptions Of(ulong seed)
    {
        SimulationOptions run = IsExact ? Given : Drawn(new SeedStreams(seed));
        return run with
        {
            Seed = seed, Nodes = Nodes ?? run.Nodes, Operations = Operations ?? run.Operations, Formats = Formats ?? run.Formats,
        };
    }

    private static FormatScenario FormatsOf(int percentile) => percentile switch
    {
        < 4 => FormatScenario.Held,
        < 12 => FormatScenario.Previous,
        _ => FormatScenario.Newest,
    };

    private SimulationOptions Drawn(SeedStreams streams)
    {
        SimulationOptions run = Given with
        {
            Nodes = streams.Of("draw-nodes").Of(3, 3, 3, 4, 4, 5, 5, 5, 6, 7),
            Loops = Given.Loops ?? streams.Of("draw-loops").Between(1, 4),
            Formats = Given.Datacenters ? FormatScenario.Newest : Formats ?? FormatsOf(streams.Of("draw-formats").Next(100)),
            Changes = Decided(Given.Changes, streams.Of("draw-changes").Chance(0.25)),
            Ids = Decided(Given.Ids, streams.Of("draw-ids").Chance(0.15)),
        };
        foreach (RunFlag flag in RunFlag.All)
        {
            if (streams.Of("draw" + (flag.FormerName ?? flag.Name)).Chance(flag.Chance))
                run = flag.With(run, true);
        }

        return run with
        {
            Formats = run.FullStop ? FormatScenario.Newest : run.Formats,
            Datacenters = run.Datacenters && run.Formats == FormatScenario.Newest,
            Resize = Given.Resize || (run.Resize && Given.Changes != Occurrence.Never),
            Operations = run.Transfers || run.Ordered ? streams.Of("draw-operations").Of(20, 50, 150) : Given.Operations,
        };
    }

    private static Occurrence Decided(Occurrence given, bool isDrawn) =>
        given != Occurrence.Sometimes ? given : isDrawn ? Occurrence.Always : Occurrence.Never;
}
