using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Options;

namespace AkkaKv.Node.Services;

/// <summary>Converts between the messages of the topology's actor and the types of the API.</summary>
internal static class TopologyText
{
    public static ClusterStatus Of(TopologyViewResponse told)
    {
        ClusterConfiguration configuration = told.Configuration;
        return new ClusterStatus(
            configuration.Epoch,
            IdText(configuration.ClusterId),
            configuration.Phase,
            configuration.Partitions,
            configuration.ReplicaCount,
            [.. configuration.Members.Select(Of)],
            configuration.Next is { } next ? [.. next.Select(Of)] : null,
            [.. configuration.Gone.Select(node => node.Name)],
            [.. configuration.Staged.Select(Of)],
            [.. told.Members.Select(Of)],
            told.Waiting.Text)
        {
            TakenBack = configuration.IsTakenBack,
            NextN = configuration.NextReplicaCount,
            Datacenters = configuration.Datacenters?.ToString(),
            DatacenterRisk = DatacenterRules.RiskOf(configuration.Ring) is { IsNone: false } risk ? risk.Text : null,
            NoMajority = told.MissingVotes.IsNone ? null : told.MissingVotes.Text,
            Workers = [.. WorkersOf(configuration)],
            Formats = new FormatStatus(
                (int)configuration.Formats.Active, (int)configuration.Formats.Required, CanRollBack: false, told.FormatsWaiting.Text)
            {
                Newest = (int)FormatLevels.Newest,
            },
            Encoded = ConfigurationCodec.Encode(configuration),
        };
    }

    // Leases of former members and of lost data directories are left out.
    private static IEnumerable<WorkerInfo> WorkersOf(ClusterConfiguration configuration)
    {
        foreach (WorkerLease lease in configuration.Workers?.Leases ?? [])
        {
            if (lease.IsHeldBy(configuration.Everyone))
                {
                yield return lease.IsByHand
                    ? new WorkerInfo(lease.Worker, lease.Node.Name, null, null)
                    : new WorkerInfo(lease.Worker, lease.Node.Name, MomentOf(lease.FromMillis), MomentOf(lease.UntilMillis));
            }
        }
    }

    private static DateTimeOffset MomentOf(long millis) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(millis, WorkerLeases.MillisMax));

    public static ChangePlanInfo Of(ChangePlan plan) => new(
        plan.Epoch,
        [.. plan.Staged.Select(Of)],
        plan.PartitionsMoved,
        plan.PartitionsMin,
        plan.Moves,
        plan.Before,
        plan.After,
        [.. plan.Warnings.Select(warning => warning.Text)]);

    /// <summary>The change as the actor takes it, or why it is not one.</summary>
    public static KvResult<StagedChange> Parse(ClusterChange change)
    {
        ChangeKind kind = change.Kind;
        if (change.Datacenters is { } layout)
            return ParseDatacenters(change, layout);
        if (kind == ChangeKind.Replicas || change.N is not null)
        {
            return change.N is { } n && change == ClusterChange.OfReplicas(n)
                ? StagedChange.OfReplicas(n)
                : RequestErrors.ChangeRefused("A change of N must have the kind replicas and its n, and no node or member. Correct it.");
        }

        if (ProblemOfName("A change's node", change.Node) is { } wrongNode)
            return RequestErrors.ChangeRefused(wrongNode);
        if (kind == ChangeKind.Leave)
            return new StagedChange(kind, new NodeId(change.Node), null, change.Dead);
        if (change.Member is not { } member)
        {
            return RequestErrors.ChangeRefused(
                $"A {EnumText.Of(kind)} must describe the member after the change; found no member. Add it.");
        }

        if (ProblemOf(kind, change.Node, member) is { } problem)
            return RequestErrors.ChangeRefused(problem);
        var wanted = new RingMember(new NodeId(member.Name), member.Weight, member.Zone)
        {
            Endpoint = member.Endpoint,
            Http = member.Http,
            StoreId = IdOf(member.StoreId),
            Datacenter = member.Datacenter,
        };
        return new StagedChange(kind, new NodeId(change.Node), wanted, change.Dead && kind == ChangeKind.Replace);
    }

    public static string IdText(ulong id) => id == 0 ? "" : id.ToString("x16", CultureInfo.InvariantCulture);

    private static KvResult<StagedChange> ParseDatacenters(ClusterChange change, string text)
    {
        if (DatacenterLayout.Of(text) is not { } layout)
            return RequestErrors.ChangeRefused($"The datacenters must be {DatacenterLayout.Rule}; found \"{text}\". Correct them.");
        return change with { N = null } == ClusterChange.OfDatacenters(text) && (change.N ?? layout.N) == layout.N
            ? StagedChange.OfDatacenters(layout)
            : RequestErrors.ChangeRefused("A change of the datacenters must have the kind replicas, and no node, member or other n.");
    }

    private static string? ProblemOf(ChangeKind kind, string node, ClusterMember member)
    {
        if (ProblemOfName("A member's name", member.Name) is { } wrongName)
            return wrongName;
        if (kind != ChangeKind.Replace && member.Name != node)
            return $"The change is about \"{node}\", so its member must have that name; found \"{member.Name}\". Correct one of them.";
        if (!(member.Weight is >= RingMember.WeightMin and <= RingMember.WeightMax))
            return string.Create(
                CultureInfo.InvariantCulture,
                $"A weight must be from {RingMember.WeightMin} to {RingMember.WeightMax}; found {member.Weight}. Correct it.");
        if (member.Zone.Length > 64)
            return $"A zone must have at most 64 characters; found {member.Zone.Length}. Shorten it.";
        if (member.Datacenter is { } datacenter && !DatacenterLayout.IsName(datacenter))
            return $"A datacenter must be {DatacenterLayout.NameRule}; found \"{datacenter}\". Correct it.";
        bool hasEndpoint = kind is ChangeKind.Join or ChangeKind.Replace or ChangeKind.Move;
        if (hasEndpoint && PeerEndpoint.TryParse(new NodeId(member.Name), member.Endpoint) is null)
            return $"A member's endpoint must be host:port, where the other nodes reach it; found \"{member.Endpoint}\". Correct it.";
        if (member.Http.Length > 255 || member.Endpoint.Length > 255)
            return "A member's endpoint and http must have at most 255 characters. Shorten them.";
        return null;
    }

    // The rule of the setting Cluster:Members:*:Name.
    private static string? ProblemOfName(string what, string name) =>
        name.Length is >= 1 and <= 64 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? null
            : $"{what} must be 1 to 64 of the characters a-z A-Z 0-9 . _ -; found \"{name}\". Correct it.";

    private static ulong IdOf(string id) =>
        ulong.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong number) ? number : 0;

    private static ClusterMember Of(RingMember member) =>
        new(member.Node.Name, member.Endpoint, member.Http, member.Weight, member.Zone, IdText(member.StoreId))
        {
            Datacenter = member.Datacenter,
        };

    private static ClusterChange Of(StagedChange staged) =>
        new(staged.Kind, staged.Node.Name, staged.Member is { } member ? Of(member) : null, staged.IsDead)
        {
            N = staged.ReplicaCount,
            Datacenters = staged.Datacenters?.ToString(),
        };

    private static MemberProgress Of(TopologyPollResponse status) => new(
        status.From.Name,
        status.Epoch,
        status.EnteredEpoch,
        status.Work.IsDone,
        status.Work.PartitionsDone,
        status.Work.Partitions,
        status.Work.KeysMoved,
        status.Work.BytesMoved,
        status.Work.BytesPerSecond,
        status.Work.Waiting.Text);
}
