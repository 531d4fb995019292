using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The sums over many runs.</summary>
internal sealed class SweepSummary
{
    private readonly long[] _faults = new long[Enum.GetValues<FaultKind>().Length];
    private readonly long[] _counted = new long[Enum.GetValues<Counter>().Length];
    private readonly SortedDictionary<string, long> _drawn = new(StringComparer.Ordinal);
    private readonly RunCounts _counts = new();
    private readonly Excuses _excuses = new();
    private long _seeds;
    private long _failures;
    private long _events;
    private double _virtualSeconds;

    // The exclusive or of all trace hashes: equal for the same seeds, in whatever order they ran.
    private ulong _hash;

    public long RunTwice { get; set; }

    public TimeSpan RealTime { get; set; }

    public void Add(RunResult result)
    {
        _seeds++;
        SimulationOptions run = result.Options;
        string[] sizes = [$"--nodes {run.Nodes}", $"--formats {run.Formats}", $"--changes {run.Changes}", $"--ids {run.Ids}"];
        foreach (string choice in RunFlag.All.Where(flag => flag.IsSet(run)).Select(static flag => flag.Name).Concat(sizes))
            _drawn[choice] = _drawn.GetValueOrDefault(choice) + 1;
        _failures += result.Violation is null ? 0 : 1;
        _events += result.Events;
        _virtualSeconds += result.VirtualTicks / (double)TimeSpan.TicksPerSecond;
        _hash ^= result.TraceHash;
        _excuses.Add(result.Excuses);
        foreach (RunCount count in Enum.GetValues<RunCount>())
            _counts.Add(count, result.Counts[count]);
        for (int kind = 0; kind < _faults.Length; kind++)
            _faults[kind] += result.Injected[kind];
        for (int counter = 0; counter < _counted.Length; counter++)
            _counted[counter] += result.Counted[counter];
    }

    public string Line(TimeSpan elapsed)
    {
        long faults = _faults.Sum();
        double seconds = Math.Max(elapsed.TotalSeconds, 0.001);
        return $"{_seeds} seeds, {_virtualSeconds / 3600:0.00} virtual hours, {faults} faults, {_counts[RunCount.Operations]} operations, "
            + $"{_failures} violations; {_seeds / seconds:0.0} seeds/s, virtual/real {_virtualSeconds / seconds:0}";
    }

    public string Report()
    {
        var text = new StringBuilder();
        text.AppendLine(Line(RealTime));
        text.AppendLine($"{_events} events; {RunTwice} seeds run twice; trace hash {_hash:x16}");
        text.AppendLine("totals: " + string.Join(", ", Enum.GetValues<RunCount>().Select(count => $"{count} {_counts[count]}")));
        text.AppendLine("seeds with: " + string.Join(", ", _drawn.Select(static one => $"{one.Key.ToLowerInvariant()} ({one.Value})")));
        text.AppendLine("not checked:");
        foreach (string line in _excuses.Lines())
            text.Append("  ").AppendLine(line);
        text.AppendLine("faults:");
        foreach (FaultKind kind in Enum.GetValues<FaultKind>())
            text.AppendLine($"  {kind,-16}{_faults[(int)kind],10}");
        text.AppendLine(
            "counted: " + string.Join(", ", Enum.GetValues<Counter>().Select(counter => $"{counter} {_counted[(int)counter]}")));
        return text.ToString();
    }
}
