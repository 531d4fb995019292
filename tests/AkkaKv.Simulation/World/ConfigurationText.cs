using System.Globalization;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>A configuration as text, with everything that it holds: two configurations that differ have different texts.</summary>
internal static class ConfigurationText
{
    public static string Of(ClusterConfiguration configuration)
    {
        string next = configuration.Next is null ? "" : $" -> [{Of(configuration.Next)}]";
        next += configuration.NextReplicaCount is { } n ? $" N {n}" : "";
        next += configuration.Datacenters is { } layout ? $" in {layout} {configuration.NextDatacenters}" : "";
        string gone = configuration.Gone.Count == 0 ? "" : $" without {string.Join(", ", configuration.Gone)}";
        string staged = configuration.Staged.Count == 0 ? "" : $" staged ({string.Join("; ", configuration.Staged.Select(Of))})";
        string back = configuration.IsTakenBack ? " taken back" : "";
        string workers = configuration.Workers is null ? "" : $" leases since {configuration.WorkEpoch} ({Of(configuration.Workers)})";
        string formats = configuration.Formats == ClusterFormats.Baseline ? "" : $" {configuration.Formats}";
        return $"{configuration.Epoch} of {configuration.ClusterId:x} {configuration.Phase}{back} ring {configuration.RingEpoch}{formats} "
            + $"Q {configuration.Partitions} N {configuration.ReplicaCount} [{Of(configuration.Members)}]{next}{gone}{staged}{workers}"
            + Of(configuration.Buckets) + (configuration.Secret is { } secret ? $" secret {secret.High:x}-{secret.Low:x}" : "");
    }

    private static string Of(BucketCatalog buckets) =>
        buckets.Epoch == 0 ? "" : $" buckets {buckets.ChangeId:x} of {buckets.Epoch} ({string.Join("; ", buckets.Entries)})";

    private static string Of(WorkerLeases workers) => $"{workers.Count} of {workers.Layout}, floor {workers.FloorMillis}: "
        + string.Join(", ", workers.Leases.Select(Of));

    private static string Of(WorkerLease lease) =>
        $"{lease.Worker} to {lease.Node}/{lease.StoreId:x} process {lease.Process:x} from {lease.FromMillis} until {lease.UntilMillis}"
        + (lease.IsGivenUp ? " given up" : "");

    private static string Of(StagedChange change) =>
        $"{change.Kind} {change.Node}{(change.IsDead ? " dead" : "")}{(change.Member is null ? "" : " as " + Of(change.Member))}"
        + $"{change.ReplicaCount}{change.Datacenters}";

    private static string Of(IReadOnlyList<RingMember> members) => string.Join(", ", members.Select(Of));

    private static string Of(RingMember member)
    {
        string weight = member.Weight == 1 ? "" : " weighs " + member.Weight.ToString(CultureInfo.InvariantCulture);
        string places = member.Endpoint == "" && member.Http == "" ? "" : $" at {member.Endpoint} {member.Http}";
        places += member.Datacenter is null ? "" : $" of {member.Datacenter}";
        return $"{member.Node}/{member.StoreId:x}{weight}{(member.Zone == "" ? "" : " in " + member.Zone)}{places}";
    }
}
