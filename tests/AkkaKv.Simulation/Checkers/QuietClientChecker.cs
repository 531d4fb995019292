using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 4: one client that reads, modifies and writes, without faults, never sees two siblings and never fails. A write
/// without a context after its own delete is no conflict either.
/// </summary>
internal sealed class QuietClientChecker : IRunChecker
{
    public string Promise => "one client doing read-modify-write without faults never sees two siblings";

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        var last = new Dictionary<int, int>();
        var crowded = new HashSet<int>();
        foreach (Operation operation in evidence.History.Operations)
        {
            if (!operation.IsQuiet || crowded.Contains(operation.Session))
                continue;
            if (operation.Outcome != OperationOutcome.Ok && evidence.IsCrowded)
                crowded.Add(operation.Session); // With small bounds, concurrent requests are refused as busy.
            else if (operation.Outcome != OperationOutcome.Ok)
                broken($"{operation} failed without a fault: {operation.Error?.Detail}");
            else
                CheckOne(operation, last.GetValueOrDefault(operation.Session), broken);
            if (operation.IsAcknowledgedWrite)
                last[operation.Session] = operation.Number;
        }

        evidence.Excuses.Checks("starts without faults, to their end", crowded.Count > 0 ? Excuses.Crowded : null);
    }

    private static void CheckOne(Operation operation, int expected, Action<string> broken)
    {
        if (operation.Shown.Count > 1)
            broken($"{operation} returned siblings");
        if (operation.IsWrite && operation.Context is null)
            broken($"{operation} returned no context, as if it had left siblings");
        if (operation.Kind == OperationKind.Get && expected != 0 && !operation.Shown.Contains(expected))
            broken($"{operation} did not return the value of operation {expected}, the last write of the only writer");
    }
}
