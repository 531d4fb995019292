using AkkaKv.Api;
using AkkaKv.Api.Pbm;
using AkkaKv.Api.Reports;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands for this node's store. They need neither HTTP nor the Akka cluster.</summary>
internal static class StoreCommands
{
    private static readonly TimeSpan RepairPause = TimeSpan.FromMilliseconds(500);

    public static async Task StatusAsync(CommandCall call)
    {
        NodeHealth health = (await call.Target.Node.HealthAsync(call.Cancellation)).Value;
        await call.WriteAsync([$"{health.Node} is {(health.Ready ? "ready" : "not ready")}.", .. health.Reasons]);
        NodeReport report = (await call.Target.Node.ReportAsync(call.Cancellation)).Value;
        NodeAnswer[] answers =
            [.. report.Members.Select(member => new NodeAnswer(member, member.Self ? health : null, member.Self ? report : null, null))];
        ClusterStatus? cluster = (await call.Target.Node.StatusAsync(call.Cancellation)).ValueOrDefault;
        await call.WriteAsync(ProblemList.Of(cluster, answers, health.Node, call.Target.Clock.GetUtcNow()).Select(static one => one.Line));
        await call.ListAsync((await call.Target.Node.MembersAsync(call.Cancellation)).Value.Select(LineOf), "nodes");
    }

    public static async Task RingAsync(CommandCall call)
    {
        RingInfo ring = (await call.Target.Node.RingAsync(call.Cancellation)).Value;
        await call.WriteAsync($"Epoch {ring.Epoch}: {ring.Partitions} partitions, N = {ring.N}");
        await call.ListAsync(
            ring.Members.Select(static member => $"{member.Name} | weight {member.Weight} | {member.Partitions} partitions"), "nodes");
    }

    public static async Task WhereAsync(CommandCall call)
    {
        PlacementInfo place = (await call.Target.Node.PlacementAsync(call.Key!, options: null, call.Cancellation)).Value;
        await call.WriteAsync($"{place.Key} is in partition {place.Partition}.");
        await call.WriteAsync(place.Owners.Select(static member => $"{LineOf(member)} | owner"));
        await call.WriteAsync(place.Fallbacks.Select(static member => $"{LineOf(member)} | fallback"));
    }

    public static async Task HintsAsync(CommandCall call)
    {
        NodeReport report = (await call.Target.Node.ReportAsync(call.Cancellation)).Value;
        if (!report.IsComplete)
            throw new CommandException(PbmEnd.Unavailable, "The node did not count its hints in time. Retry.");
        await call.ListAsync(
            report.Hints.Select(static hints =>
                $"{hints.Target} | {hints.Keys} keys | {hints.Bytes} bytes | oldest {Shown.Age(hints.OldestAge)}"),
            "nodes");
    }

    public static async Task RepairAsync(CommandCall call)
    {
        call.Audit("this node");
        RepairInfo? repair = (await call.Target.Node.StartRepairAsync(call.Cancellation)).Value.Repair;
        string? shown = null;
        while (repair?.FinishedAt is null)
        {
            if (repair is not null && LineOf(repair) != shown)
                await call.WriteAsync(shown = LineOf(repair));
            await Task.Delay(RepairPause, call.Target.Clock, call.Cancellation);
            repair = (await call.Target.Node.RepairAsync(call.Cancellation)).Value.Repair;
        }

        await call.WriteAsync(LineOf(repair));
        if (repair.DamagedKeys > 0)
        {
            throw new CommandException(
                PbmEnd.RepairIncomplete, $"{repair.DamagedKeys} damaged records could not be replaced. Check the node's log and its disk.");
        }
    }

    public static async Task CompactionAsync(CommandCall call)
    {
        (string node, _, IReadOnlyList<string> reasons, var facts) = (await call.Target.Node.HealthAsync(call.Cancellation)).Value;
        await call.WriteAsync(facts.TryGetValue("compaction", out string? state)
            ?
            [
                $"The compaction of {node} {state}.",
                $"{facts["logBytes"]} bytes in the log | {facts["liveBytes"]} live | {facts["compactionBytesFreed"]} freed",
            ]
            : [$"{node} runs no compaction.", .. reasons]);
    }

    public static Task BackupAsync(CommandCall call) => call.ListAsync(
        call.Target.Backups().OrderBy(static backup => backup.StartedAt).Select(static backup =>
            $"{backup.StartedAt:u} | {EnumText.Of(backup.State)} | {backup.BytesDone} of {backup.Bytes} bytes"),
        "backups");

    private static string LineOf(MemberInfo member) =>
        $"{member.Name} | {member.Endpoint} | [{member.Zone}] | {(member.Reachable || member.Self ? "reachable" : "unreachable")}";

    private static string LineOf(RepairInfo repair) =>
        $"{repair.PartitionsDone} of {repair.Partitions} partitions | {repair.DifferingKeys} keys differed | {repair.KeysMoved} moved | "
        + (repair.FinishedAt is not null ? "done" : repair.WaitingFor.Length > 0 ? $"waits: {repair.WaitingFor}" : "running");
}
