using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Simulation.Running;

namespace AkkaKv.Simulation.Measuring;

/// <summary>The command <c>anti-entropy</c>.</summary>
internal static class MeasuringCommand
{
    /// <exception cref="UsageException">From the command: the values do not fit together.</exception>
    public static Command Build()
    {
        Option<long> nodes = CheckedOption.Whole("--nodes", "S", "Nodes, each of which owns everything, 2 to 15.", 2, 15, 2);
        Option<long> partitions = CheckedOption.Whole("--partitions", "Q", "Partitions.", 1, 65_536, 256);
        Option<long> keys = CheckedOption.Whole("--keys", "K", "Keys.", 0, int.MaxValue, 1_000_000);
        Option<long> valueBytes = CheckedOption.Whole("--value-bytes", "B", "Bytes of each value.", 0, 16 << 20, 100);
        Option<long> differing = CheckedOption.Whole(
            "--differing", "D", "Keys that the first node has in an older version.", 0, int.MaxValue, 100);
        Option<bool> lostDisk = CheckedOption.Flag("--lost-disk", "The first node has nothing.");
        Option<long> seed = CheckedOption.Whole("--seed", "SEED", "Where random numbers begin.", 0, int.MaxValue, 1);
        var command = new Command("anti-entropy", "Measure what a repair of replicas costs, in bytes.")
        {
            nodes, partitions, keys, valueBytes, differing, lostDisk, seed,
        };
        command.SetAction(parse =>
        {
            var what = new RepairMeasurement
            {
                Nodes = (int)parse.GetValue(nodes),
                Partitions = (int)parse.GetValue(partitions),
                Keys = (int)parse.GetValue(keys),
                ValueBytes = (int)parse.GetValue(valueBytes),
                Differing = (int)parse.GetValue(differing),
                LostDisk = parse.GetValue(lostDisk),
                Seed = (ulong)parse.GetValue(seed),
            };
            if (what.Differing > what.Keys)
                throw new UsageException($"--differing must be at most --keys, {what.Keys}; found {what.Differing}.");
            Console.Write(MeasuredCluster.Measure(what).Report());
        });
        return command;
    }
}
