using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>Runs all checkers. They know only the history, and nothing of the journal's logs, stamps or heads.</summary>
internal static class Verdict
{
    /// <summary>The first violation that each checker finds.</summary>
    public static IEnumerable<string> Of(History history)
    {
        Timeline[] timelines = [.. Enumerable.Range(0, history.Restores.Count + 1).Select(restores => new Timeline(history.After(restores)))];
        (string Name, IEnumerable<string> Found)[] checkers =
        [
            ("Failures", history.Failures),
            (nameof(AppendChecker), timelines.SelectMany(AppendChecker.Check)),
            (nameof(OffsetChecker), timelines.SelectMany(OffsetChecker.Check)),
            (nameof(OrderChecker), timelines.SelectMany(OrderChecker.Check)),
            (nameof(CompletenessChecker), timelines.SelectMany(CompletenessChecker.Check)),
            (nameof(ErasureChecker), timelines.SelectMany(ErasureChecker.Check).Concat(ErasureChecker.CheckEnd(timelines[^1], history))),
            (nameof(RestoreChecker), RestoreChecker.Check(history)),
        ];
        return checkers.SelectMany(static checker => checker.Found.Take(1).Select(text => $"{checker.Name}: {text}"));
    }
}
