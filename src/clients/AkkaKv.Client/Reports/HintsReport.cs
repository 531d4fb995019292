using AkkaKv.Api;

namespace AkkaKv.Client.Reports;

/// <summary>The hints that each node keeps for others.</summary>
internal static class HintsReport
{
    public static TextReport Of(IReadOnlyList<NodeAnswer> answers, IReadOnlyList<SilentNodes.Missing> silent)
    {
        var rows = answers.SelectMany(answer => answer.Report?.Hints.Select(hints => Row(answer.Member.Name, hints)) ?? []);
        long keys = answers.Sum(answer => answer.Report?.Hints.Sum(hints => hints.Keys) ?? 0);
        return new TextReport(
            [],
            new TextTable(["KEPT BY", "FOR", "KEYS", "BYTES", "OLDEST"], [.. rows]),
            [
                keys == 0 ? "There are no hints." : $"{Shown.Count(keys)} hints wait until their targets return.",
                .. SilentNodes.Lines(silent),
            ]);
    }

    private static IReadOnlyList<string> Row(string node, HintsInfo hints) =>
        [node, hints.Target, Shown.Count(hints.Keys), Shown.Count(hints.Bytes), Shown.Age(hints.OldestAge)];
}
