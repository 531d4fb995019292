using AkkaKv.Core.Membership;

namespace AkkaKv.Simulation.Membership;

/// <summary>The median of the rounds until all nodes know, over several runs.</summary>
internal sealed record RoundsRow(int Nodes, int Runs, double Rounds);

/// <summary>
/// Measures the rounds until the first heartbeat of a restarted node, sent to one member, has reached all.
/// </summary>
internal static class RoundsMeasurement
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);
    private const int PollsPerRound = 4;
    private const int RoundsMax = 60;

    public static IReadOnlyList<RoundsRow> Run(MeasurementOptions options, TextWriter output)
    {
        var rows = new List<RoundsRow>();
        output.WriteLine("| S | runs | half of all: mean | all: median | all: largest | log₂ S |");
        output.WriteLine("|---|---|---|---|---|---|");
        foreach (int nodes in options.RoundsNodes)
        {
            var half = new List<double>();
            var all = new List<double>();
            int runs = Math.Clamp(options.Runs * 10 / nodes, 5, 200);
            for (int run = 0; run < runs; run++)
                Spread(options.ShapeOf(nodes, 0.01, run), half, all);
            rows.Add(new RoundsRow(nodes, runs, all.At(0.5)));
            output.WriteLine(FormattableString.Invariant(
                $"| {nodes:N0} | {runs} | {half.Average():0.0} | {all.At(0.5):0.0} | {all.At(1):0.0} | {Math.Log2(nodes):0.0} |"));
        }

        return rows;
    }

    private static void Spread(MembershipShape shape, List<double> half, List<double> all)
    {
        var world = new MembershipWorld(shape);
        world.Run(WarmUp);
        int restarted = world.Draws.Next(shape.Nodes);
        int first = (restarted + 1 + world.Draws.Next(shape.Nodes - 1)) % shape.Nodes;

        // The previous process is gone, so no node answers for it.
        world.Kill(restarted);
        GossipEntry news = new(GossipEntry.HashOf(world.Members[restarted]), 2, 1);
        world.Post(first, new GossipDigest(world.Members[restarted], 0, [news]));
        bool toldHalf = false;
        for (int poll = 1; poll <= RoundsMax * PollsPerRound; poll++)
        {
            world.Run(shape.Options.Tick / PollsPerRound);
            int known = Known(world, restarted);
            if (!toldHalf && known >= shape.Nodes / 2)
            {
                half.Add(poll / (double)PollsPerRound);
                toldHalf = true;
            }

            if (known < shape.Nodes - 1)
                continue;
            all.Add(poll / (double)PollsPerRound);
            return;
        }

        throw new InvalidOperationException($"News did not reach all in {RoundsMax} rounds; shape {shape}");
    }

    private static int Known(MembershipWorld world, int restarted) =>
        Enumerable.Range(0, world.Shape.Nodes).Count(node => world.IsAlive(node) && world.Ask(node)[restarted].Incarnation == 2);
}
