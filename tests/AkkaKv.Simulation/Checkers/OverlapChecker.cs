using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 9: with strict quorums and R + W &gt; N, a read that starts after a write was acknowledged returns it or
/// something that covers it. Each disk lost in between reduces the overlap by one. Where the two have different N, the
/// larger one counts: the owners of the smaller are the first of the larger.
/// </summary>
/// <remarks>
/// Not linearizability: two reads during one write may return the new, then the old value. Those are counted.
/// </remarks>
internal sealed class OverlapChecker : IRunChecker
{
    public string Promise => "with overlapping strict quorums a read returns what was acknowledged before it, or what covers it";

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        ILookup<int, Operation> byKey = evidence.History.Operations.ToLookup(static operation => operation.Key.Index);
        foreach (List<Operation> operations in evidence.Keys.Select(key => byKey[key.Index].ToList()))
        {
            foreach (Operation read in operations)
            {
                if (read.Kind == OperationKind.Get && read.Outcome == OperationOutcome.Ok && read.Strict)
                    CheckRead(evidence, operations, read, broken);
            }

            evidence.Counts.Add(RunCount.NewThenOld, CountNewThenOld(operations));
        }
    }

    private static void CheckRead(RunEvidence evidence, List<Operation> operations, Operation read, Action<string> broken)
    {
        if (operations.FindLast(write => write.IsAcknowledgedWrite && write.CompletedAt < read.InvokedAt) is { } last)
        {
            string reason = last.Strict && read.R + last.W > Math.Max(read.N, last.N) ? Excuses.LostCopies : "the quorums need not overlap";
            evidence.Excuses.Checks("strict plain reads, against their last write", evidence.MustMeet(read, last) ? null : reason);
        }

        foreach (Operation write in operations)
        {
            if (evidence.Knew(read, write.Number))
                continue;
            if (evidence.MustMeet(read, write))
                broken($"{read} returned neither the value of {write} nor one that covers it " +
                    $"({evidence.DisksLost(write.InvokedAt, read.CompletedAt)} disks lost in between)");
        }
    }

    // A read that returned a write, followed by one that returned neither it nor anything written later.
    private static long CountNewThenOld(List<Operation> operations)
    {
        long count = 0;
        Operation? before = null;
        foreach (Operation read in operations)
        {
            if (read.Kind != OperationKind.Get || read.Outcome != OperationOutcome.Ok)
                continue;
            if (before is not null && read.InvokedAt > before.CompletedAt && read.Shown.Count > 0 && before.Shown.Count > 0
                && read.Shown.Max() < before.Shown.Max())
                count++;
            before = read;
        }

        return count;
    }
}
