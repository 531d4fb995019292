namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks one promise on a finished run.</summary>
internal interface IRunChecker
{
    /// <summary>The promise as one sentence.</summary>
    string Promise { get; }

    void Check(RunEvidence evidence, Action<string> broken);
}

/// <summary>
/// All checkers of finished runs; those of promises 5, 13 and of liveness observe the run while it executes.
/// </summary>
/// <remarks>
/// A narrower promise comes before a wider one that includes it, so that the narrower one is reported.
/// </remarks>
internal static class RunCheckers
{
    public static IReadOnlyList<IRunChecker> All { get; } =
    [
        new OriginChecker(),
        new QuietClientChecker(),
        new SessionChecker(),
        new MonotonicWritesChecker(),
        new SiblingChecker(),
        new ExpiryChecker(),
        new DeletedKeyChecker(),
        new ConvergenceChecker(),
        new StrayChecker(),
        new AcknowledgedWriteChecker(),
        SessionReadsChecker.ReadYourWrites,
        SessionReadsChecker.MonotonicReads,
        new OverlapChecker(),
    ];
}
