using AkkaKv.Simulation.Workload;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Promise 3: no read returns a value together with one that it replaces.</summary>
internal sealed class SiblingChecker : IRunChecker
{
    public string Promise => "no read returns a value together with one that it covers";

    public void Check(RunEvidence evidence, Action<string> broken)
    {
        foreach (Operation read in evidence.History.Operations)
        {
            foreach (int newer in read.Shown)
            {
                // The writes that a last-write-wins write replaced are not known precisely enough to judge a read.
                if (evidence.History.Find(newer) is not { IsLoose: false })
                    continue;
                foreach (int older in read.Shown)
                {
                    if (newer != older && IsFirmlyCovered(evidence, newer, older))
                        broken($"{read} returned {older} together with {newer}, whose writer had read it");
                }
            }

            if (read.Shown.Distinct().Count() < read.Shown.Count)
                broken($"{read} returned one value twice");
        }
    }

    private static bool IsFirmlyCovered(RunEvidence evidence, int newer, int older) =>
        !evidence.Keys[evidence.History.Find(newer)!.Key.Index].IsLoose && evidence.Coverage.Covers(newer, older);
}
