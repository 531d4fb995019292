using AkkaKv.Api;

namespace AkkaKv.Client.Reports;

/// <summary>A member's part of the ring.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Zone">Its failure zone.</param>
/// <param name="Weight">Its weight.</param>
/// <param name="Replicas">Partitions that it owns.</param>
/// <param name="First">Partitions of which it is the first owner.</param>
/// <param name="Part">Its share of all replicas.</param>
/// <param name="Ideal">Its share of all weights.</param>
internal sealed record RingShare(string Node, string Zone, double Weight, int Replicas, int First, double Part, double Ideal);

/// <summary>Each member's share of the ring, and the balance.</summary>
internal static class RingReport
{
    public static TextReport Of(RingInfo ring, IReadOnlyList<RingShare> shares) => new(
        [$"{ring.Partitions} partitions, {ring.N} replicas, {shares.Count} members; the owners are the same since epoch {ring.Epoch}"],
        new TextTable(
            ["NODE", "ZONE", "WEIGHT", "REPLICAS", "FIRST", "SHARE", "IDEAL"],
            [
                .. shares.Select(share => (IReadOnlyList<string>)
                [
                    share.Node,
                    share.Zone,
                    share.Weight.ToString("0.##"),
                    Shown.Count(share.Replicas),
                    Shown.Count(share.First),
                    Shown.Percent(share.Part),
                    Shown.Percent(share.Ideal),
                ]),
            ]),
        [$"balance {Balance(shares):0.000} (mean ÷ hottest, in replicas per weight; 1 is even)"]);

    public static List<RingShare> SharesOf(RingInfo ring)
    {
        var replicas = ring.Owners.SelectMany(static owners => owners).CountBy(static owner => owner).ToDictionary();
        var first = ring.Owners.SelectMany(static owners => owners.Take(1)).CountBy(static owner => owner).ToDictionary();
        double all = Math.Max(1, replicas.Values.Sum());
        double weights = Math.Max(double.Epsilon, ring.Members.Sum(member => member.Weight));
        return
        [
            .. ring.Members.Select(member => new RingShare(
                member.Name,
                member.Zone,
                member.Weight,
                replicas.GetValueOrDefault(member.Name),
                first.GetValueOrDefault(member.Name),
                replicas.GetValueOrDefault(member.Name) / all,
                member.Weight / weights)),
        ];
    }

    public static double Balance(IReadOnlyList<RingShare> shares)
    {
        var weighted = shares.Where(share => share.Weight > 0).ToList();
        double hottest = weighted.Select(share => share.Replicas / share.Weight).DefaultIfEmpty(0).Max();
        double mean = weighted.Sum(share => share.Replicas) / Math.Max(double.Epsilon, weighted.Sum(share => share.Weight));
        return hottest == 0 ? 1 : mean / hottest;
    }
}
