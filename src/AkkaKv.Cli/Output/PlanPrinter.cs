using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>Prints a plan: the staged changes, the moves, and the balance before and after.</summary>
internal sealed class PlanPrinter(Terminal terminal)
{
    public void Print(ChangePlanInfo plan, PlanEstimate estimate)
    {
        var output = TextPrinter.ForOut(terminal);
        foreach (ClusterChange change in plan.Staged)
            output.WriteLine("staged: " + ClusterPrinter.Text(change));
        if (plan.Moves.Count > 0)
        {
            TablePrinter.ForOut(terminal).Print(
                ["FROM", "TO", "PARTITIONS", "BYTES"],
                plan.Moves.Select((move, at) => (IReadOnlyList<string>)
                    [
                        move.From.Length > 0 ? move.From : "(none)",
                        move.To,
                        Shown.Count(move.Partitions),
                        estimate.Moves[at] is { } bytes ? "~" + Shown.Count(bytes) : "unknown",
                    ]));
        }

        output.WriteLine(
            $"{Shown.Count(plan.PartitionsMoved)} replicas of partitions move; at least {Shown.Count(plan.PartitionsMin)} must move.");
        output.WriteLine(
            $"About {Shown.Count(estimate.Bytes)} bytes; {Shown.Clock(estimate.TimeFor(plan))} if each node receives "
                + $"{Shown.Count(PlanEstimate.BytesPerSecond)} bytes a second.");
        if (estimate.Unknown.Count > 0)
            output.WriteLine($"! {string.Join(", ", estimate.Unknown)} did not report their bytes, so the average of the others is used.");
        PrintLoads(plan);
        foreach (string warning in plan.Warnings)
            output.WriteLine("! " + warning);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Start it with 'akkakv cluster commit --epoch {plan.Epoch}'."));
    }

    private void PrintLoads(ChangePlanInfo plan)
    {
        var before = plan.Before.ToDictionary(load => load.Node, StringComparer.Ordinal);
        var after = plan.After.ToDictionary(load => load.Node, StringComparer.Ordinal);
        string place = Shown.PlaceHeading(plan.Before.Concat(plan.After).Select(static load => load.Datacenter));
        TablePrinter.ForOut(terminal).Print(
            ["NODE", place, "WEIGHT", "REPLICAS BEFORE", "AFTER", "SHARE BEFORE", "AFTER"],
            before.Keys
                .Union(after.Keys, StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(node => Cells(node, before.GetValueOrDefault(node), after.GetValueOrDefault(node))));
        TextPrinter.ForOut(terminal).WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"balance {Balance(plan.Before):0.000} before, {Balance(plan.After):0.000} after (mean ÷ hottest; 1 is even)"));
        TextPrinter.ForOut(terminal).WriteLine($"zones {Zones(plan.Before)} before, {Zones(plan.After)} after (replicas in each)");
    }

    private static IReadOnlyList<string> Cells(string node, LoadInfo? before, LoadInfo? after)
    {
        LoadInfo shown = after ?? before!;
        return
        [
            node,
            Shown.Place(shown.Datacenter, shown.Zone),
            shown.Weight.ToString("0.##", CultureInfo.InvariantCulture),
            before is null ? "-" : Shown.Count(before.Replicas),
            after is null ? "-" : Shown.Count(after.Replicas),
            before is null ? "-" : before.Share.ToString("0.000", CultureInfo.InvariantCulture),
            after is null ? "-" : after.Share.ToString("0.000", CultureInfo.InvariantCulture),
        ];
    }

    private static double Balance(IReadOnlyList<LoadInfo> loads)
    {
        double hottest = loads.Where(load => load.Weight > 0).Select(load => load.Replicas / load.Weight).DefaultIfEmpty(0).Max();
        double weights = loads.Sum(load => load.Weight);
        return hottest == 0 || weights == 0 ? 1 : loads.Sum(load => load.Replicas) / weights / hottest;
    }

    private static string Zones(IReadOnlyList<LoadInfo> loads) => string.Join(", ", loads
        .GroupBy(load => Shown.Place(load.Datacenter, load.Zone), StringComparer.Ordinal)
        .OrderBy(zone => zone.Key, StringComparer.Ordinal)
        .Select(zone => $"{(zone.Key.Length > 0 ? zone.Key : "(none)")} {Shown.Count(zone.Sum(load => load.Replicas))}"));
}
