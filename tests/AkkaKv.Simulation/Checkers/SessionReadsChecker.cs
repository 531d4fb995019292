using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 8: with strict quorums that overlap, a session's read returns each acknowledged write that the session knows of, or what
/// covers it. Other misses are counted: a value that no quorum holds yet may appear and disappear.
/// </summary>
/// <param name="learned">The writes that a session learns of by one of its operations.</param>
internal sealed class SessionReadsChecker(string promise, string verb, Func<Operation, IEnumerable<int>> learned) : IRunChecker
{
    public static SessionReadsChecker ReadYourWrites { get; } =
        new("with overlapping strict quorums a session reads its own writes", "written", static one => one.IsWrite ? [one.Number] : []);

    public static SessionReadsChecker MonotonicReads { get; } =
        new("with overlapping strict quorums a session's reads do not go back", "read", static one => one.Shown);

    public string Promise => promise;

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        foreach (List<Operation> timeline in evidence.Timelines())
        {
            var known = new SortedSet<int>();
            foreach (Operation operation in timeline)
            {
                if (operation.Kind == OperationKind.Get)
                    CheckRead(evidence, operation, known, broken);
                known.UnionWith(learned(operation));
            }
        }
    }

    private void CheckRead(RunEvidence evidence, Operation read, SortedSet<int> known, Action<string> broken)
    {
        Operation[] missed = [.. known.Where(number => !evidence.Knew(read, number)).Select(evidence.History.Find).OfType<Operation>()];
        if (Array.Find(missed, one => evidence.MustMeet(read, one)) is { } write)
            broken($"{read} returned neither {write} nor what covers it, although its session had {verb} it");
        evidence.Counts.Add(RunCount.SessionMisses, missed.Length > 0 ? 1 : 0);
    }
}
