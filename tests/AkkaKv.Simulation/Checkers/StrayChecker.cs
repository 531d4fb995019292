namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 10: once the cluster has healed, no node holds hints, and none holds an object that it does not own under
/// the largest N that any request uses for the key.
/// </summary>
internal sealed class StrayChecker : IRunChecker
{
    /// <summary>The same condition, which the run also waits for after healing.</summary>
    public const string NothingStrays = "hints drain after healing, and nothing stays where it does not belong";

    public string Promise => NothingStrays;

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        foreach (StrayObject stray in evidence.Strays)
        {
            string key = stray.Key < 0 ? "unknown" : evidence.Keys[stray.Key].Entry.ToString();
            broken($"{stray.Node} holds {stray.Object} of key {key}, which it does not own");
        }
    }
}
