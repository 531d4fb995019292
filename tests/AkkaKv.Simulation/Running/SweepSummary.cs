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
    private readonly Excuses _excuses = new();
    private long _seeds;
    private long _failures;
    private long _operations;
    private long _succeeded;
    private long _notAttempted;
    private long _indeterminate;
    private long _newThenOld;
    private long _sessionMisses;
    private long _lostDisks;
    private long _orders;
    private long _changes;
    private long _livingDead;
    private long _compactions;
    private long _events;
    private double _virtualSeconds;

    // The exclusive or of all trace hashes: equal for the same seeds, in whatever order they ran.
    private ulong _hash;
    private WatchCounts _watches;
    private BucketCounts _buckets;
    private StrongCounts _strong;
    private StrongCounts _ordered;
    private StrongCounts _transfers;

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
        _operations += result.Counts.Operations;
        _succeeded += result.Counts.Succeeded;
        _notAttempted += result.Counts.NotAttempted;
        _indeterminate += result.Counts.Indeterminate;
        _newThenOld += result.Counts.NewThenOld;
        _sessionMisses += result.Counts.SessionMisses;
        _lostDisks += result.Counts.LostDisks;
        _orders += result.Counts.OrdersTaken;
        _changes += result.Counts.Changes;
        _livingDead += result.Counts.LivingDead;
        _compactions += result.Counts.Compactions;
        _events += result.Events;
        _virtualSeconds += result.VirtualTicks / (double)TimeSpan.TicksPerSecond;
        _buckets = new(_buckets.Emptyings + result.Buckets.Emptyings, _buckets.Kept + result.Buckets.Kept);
        _watches = new(_watches.Delivered + result.Watches.Delivered, _watches.Losses + result.Watches.Losses);
        _hash ^= result.TraceHash;
        _excuses.Add(result.Excuses);
        (_strong, _ordered) = (_strong.Plus(result.Strong), _ordered.Plus(result.Ordered));
        _transfers = _transfers.Plus(result.Transfers);
        for (int kind = 0; kind < _faults.Length; kind++)
            _faults[kind] += result.Injected[kind];
        for (int counter = 0; counter < _counted.Length; counter++)
            _counted[counter] += result.Counted[counter];
    }

    public string Line(TimeSpan elapsed)
    {
        long faults = _faults.Sum();
        double seconds = Math.Max(elapsed.TotalSeconds, 0.001);
        return $"{_seeds} seeds, {_virtualSeconds / 3600:0.00} virtual hours, {faults} faults, {_operations} operations, {_failures} " +
            "violations; "
            + $"{_seeds / seconds:0.0} seeds/s, virtual/real {_virtualSeconds / seconds:0}";
    }

    public string Report()
    {
        var text = new StringBuilder();
        text.AppendLine(Line(RealTime));
        text.AppendLine($"operations: {_succeeded} succeeded, {_notAttempted} not attempted, {_indeterminate} indeterminate; "
            + $"{_newThenOld} pairs of reads showed new, then old, {_sessionMisses} reads missed what their session knew (neither " +
                "promised)");
        text.AppendLine(
            $"{_events} events; {_lostDisks} disks lost; {_orders} orders of operators taken, {_changes} changes of members ended, " +
            $"{_livingDead} nodes declared dead that lived; {_compactions} compactions; {RunTwice} seeds run twice; " +
            $"trace hash {_hash:x16}");
        text.AppendLine("seeds with: " + string.Join(", ", _drawn.Select(static one => $"{one.Key.ToLowerInvariant()} ({one.Value})")));
        if (_buckets != default)
            text.AppendLine($"buckets: {_buckets.Emptyings} emptyings; {_buckets.Kept} later writes found at the end");
        if (_watches != default)
            text.AppendLine($"watches: {_watches.Delivered} acknowledged writes delivered; {_watches.Losses} losses reported");
        text.AppendLine($"results checked: {_strong.Results} strong, {_ordered.Results} ordered, {_transfers.Results} for serializability");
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
