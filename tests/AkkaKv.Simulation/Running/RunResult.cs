using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The result of a run.</summary>
/// <param name="Shape">The cluster that the seed drew, as text.</param>
/// <param name="TraceHash">Identifies everything that happened; equal for equal options on every machine.</param>
/// <param name="VirtualTicks">The duration in virtual time.</param>
/// <param name="Injected">Faults that took effect, by kind.</param>
/// <param name="Planned">Indexes of the planned faults.</param>
/// <param name="Counted">The counters of the actors, by <see cref="Core.Kernel.Counter"/>.</param>
public sealed record RunResult(
    SimulationOptions Options,
    Violation? Violation,
    string Shape,
    ulong TraceHash,
    long Events,
    long VirtualTicks,
    RunCounts Counts,
    IReadOnlyList<int> Injected,
    IReadOnlyList<int> Planned,
    IReadOnlyList<long> Counted,
    IReadOnlyList<string> Transcript,
    Excuses Excuses);
