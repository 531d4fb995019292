using AkkaKv.Simulation.Workload;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 9 for a write that saves its read: when it reports that it has replaced all, it covers each write that a read of the same
/// quorum must have found.
/// </summary>
internal sealed class OverwriteChecker : IRunChecker
{
    public const string Replaced = "a write that reports to have replaced all covers what an overlapping strict read would have returned";

    public string Promise => Replaced;

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        foreach (Operation write in evidence.History.Operations.Where(static operation => operation.ReplacedAll))
        {
            foreach (Operation older in evidence.History.Operations)
            {
                if (older.Key.Index == write.Key.Index && evidence.MustMeet(write, older)
                    && !evidence.Coverage.Covers(write.Number, older.Number)
                    && !evidence.IsForgotten(older.Number, write.Key.Index, write.CompletedAt))
                    broken($"{write} reported that it replaced all, but does not cover {older}");
            }
        }
    }
}
