using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>The members and the progress of a change, for people.</summary>
internal sealed class ClusterPrinter(Terminal terminal)
{
    public void Print(ClusterStatus info)
    {
        var output = TextPrinter.ForOut(terminal);
        string id = info.ClusterId.Length > 0 ? "cluster " + info.ClusterId : "not founded yet";
        string phase = EnumText.Of(info.Phase) + (info.TakenBack ? " (reverting)" : "");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{id}, epoch {info.Epoch}, {phase}; {info.Partitions} "
            + $"partitions, {info.N} replicas{(info.NextN is { } n ? $", changing to {n}" : "")}"));
        string place = Shown.PlaceHeading(info.Members.Concat(info.Next ?? []).Select(static member => member.Datacenter));
        TablePrinter.ForOut(terminal).Print(
            [
                "NODE",
                "PEERS AT",
                "HTTP",
                place,
                "WEIGHT",
                "STATE",
                "EPOCH",
                "WORKER",
                "PARTITIONS",
                "KEYS",
                "BYTES",
                "BYTES/S",
                "WAITS FOR",
            ],
            info.Members.Concat((info.Next ?? []).Where(next => info.Members.All(member => member.Name != next.Name)))
                .OrderBy(member => member.Name, StringComparer.Ordinal)
                .Select(member => Cells(info, member)),
            ["PARTITIONS", "WAITS FOR", "BYTES/S", place, "HTTP", "WEIGHT", "EPOCH", "PEERS AT", "BYTES", "KEYS", "WORKER"]);
        if (info.Datacenters is { } layout)
            output.WriteLine($"datacenters: {layout}. {info.DatacenterRisk}".TrimEnd());
        if (info.MajorityRule is { } rule and not "default")
            output.WriteLine($"commands without a majority: {rule}");
        foreach (ClusterChange change in info.Staged)
            output.WriteLine("staged: " + Text(change));
        if (info.Waiting.Length > 0)
            output.WriteLine("! waits: " + info.Waiting);
    }

    public static string Text(ClusterChange change)
    {
        ClusterMember? member = change.Member;
        string dead = change.Dead ? ", dead" : "";
        return change.Kind switch
        {
            ChangeKind.Join => $"{change.Node} joins at {member?.Endpoint}{Place(member)}{InDatacenter(member)}",
            ChangeKind.Replace => $"{member?.Name} at {member?.Endpoint} replaces {change.Node}{dead}",
            ChangeKind.Weight => string.Create(CultureInfo.InvariantCulture, $"{change.Node} gets the weight {member?.Weight}"),
            ChangeKind.Move => $"{change.Node} moves to {member?.Endpoint}{(member?.Http.Length > 0 ? ", clients at " + member.Http : "")}",
            ChangeKind.Zone => $"{change.Node} gets the zone '{member?.Zone}'{InDatacenter(member)}",
            ChangeKind.Replicas when change.Datacenters is { } layout => $"the replicas become {layout}",
            ChangeKind.Replicas => $"N becomes {change.N}",
            _ => $"{change.Node} leaves{dead}",
        };
    }

    private static string InDatacenter(ClusterMember? member) => member?.Datacenter is { } name ? $", datacenter {name}" : "";

    private static string Place(ClusterMember? member) =>
        member is null ? "" : string.Create(
            CultureInfo.InvariantCulture, $", weight {member.Weight}{(member.Zone.Length > 0 ? ", zone " + member.Zone : "")}");

    private static IReadOnlyList<string> Cells(ClusterStatus info, ClusterMember member)
    {
        MemberProgress? progress = info.Progress.FirstOrDefault(each => each.Node == member.Name);
        return
        [
            member.Name,
            member.Endpoint,
            member.Http,
            Shown.Place(member.Datacenter, member.Zone),
            member.Weight.ToString("0.##", CultureInfo.InvariantCulture),
            StateOf(info, member.Name),
            progress is null ? "?" : progress.EnteredEpoch.ToString(CultureInfo.InvariantCulture),
            WorkerOf(info, member.Name),
            progress is null || progress.Partitions == 0
                ? ""
                : $"{Shown.Count(progress.PartitionsDone)} of {Shown.Count(progress.Partitions)}",
            progress is null or { KeysMoved: 0 } ? "" : Shown.Count(progress.KeysMoved),
            progress is null or { BytesMoved: 0 } ? "" : Shown.Count(progress.BytesMoved),
            progress is null or { BytesPerSecond: 0 } ? "" : Shown.Count(progress.BytesPerSecond),
            progress is null ? "no report" : progress.Waiting,
        ];
    }

    // Its worker number for ids, and the end of the lease.
    private static string WorkerOf(ClusterStatus info, string node)
    {
        WorkerInfo? held = info.Workers.Where(worker => worker.Node == node).MaxBy(worker => worker.Until ?? DateTimeOffset.MaxValue);
        if (held is null)
            return "";
        string until = held.Until is { } end
            ? end.UtcDateTime.ToString("'until' yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture)
            : "assigned";
        return string.Create(CultureInfo.InvariantCulture, $"{held.Worker} {until}");
    }

    private static string StateOf(ClusterStatus info, string node)
    {
        if (info.Gone.Contains(node))
            return "dead";
        if (info.Next is not { } next)
            return "member";
        if (next.All(member => member.Name != node))
            return "leaves";
        return info.Members.Any(member => member.Name == node) ? "member" : "joins";
    }
}
