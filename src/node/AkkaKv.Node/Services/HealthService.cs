using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Services;

/// <summary>Reports whether the node should receive requests, and if not, why.</summary>
internal sealed class HealthService(
    INodeRuntime runtime, NodePlan plan, INodeStore store, GatewayCalls gateway, TopologyService topology, TimeProvider clock)
{
    /// <summary>The reason of a member that is not ready because of a running change. It is not a fault.</summary>
    public const string OutsideRing =
        "The node is not in the current ring: it is joining or leaving. Keep it running, and see 'akkakv cluster status'.";

    private readonly NodeId _self = plan.Actors.Self;
    private readonly IReadOnlyList<string> _outdatedLogs = plan.DataDirectory is { } data ? OutdatedLog.FoldersIn(data) : [];
    private readonly FirstReadiness _first = new(gateway, servesCommands: plan.Actors.Replica.ServesCommands, clock);
    private volatile bool _hasBelonged =
        !plan.IsJoining && plan.Actors.Configuration?.Everyone.Any(member => member.Node == plan.Actors.Self) != false;

    /// <summary>An operator wants no clients on this node.</summary>
    public bool IsDrained { get; set; }

    public SiblingMonitor Siblings { get; } = new(plan, clock);

    public LastBackup LastBackup { get; } = new(store, LastBackup.FileName, clock, plan.Disk);

    public LastBackup LastInstant { get; } = new(store, LastBackup.InstantFileName, clock, plan.Disk);

    /// <summary>Makes the report.</summary>
    public async Task<NodeHealth> MakeAsync()
    {
        var cluster = topology.StatusAsync(default);

        // Without a response the node is only busy, and still ready.
        GatewayMembersResponse[] views = [.. (await gateway.ViewsAsync()).OfType<GatewayMembersResponse>()];
        StoreStatus stored = store.Status;
        var reasons = new List<string>();
        ClusterStatus? status = (await cluster).ValueOrDefault;
        DirectoryStatusResponse? directory = await gateway.DirectoryAsync();
        if (directory is { Stage: >= DirectoryStage.Outdated })
            reasons.Add(DirectoryEvents.WaitText(directory.Awaited));
        if (status is not null && WhyNoMember(status) is { } outside)
            reasons.Add(outside);
        else if (views.Any(static view => view.Members.Count > 0 && !view.Members.Any(static member => member.Self)))
            reasons.Add(OutsideRing);
        if (runtime.Stopped.IsCompleted)
            reasons.Add("The node has stopped; see its log.");
        if (IsDrained)
            reasons.Add($"The node is drained, so load balancers avoid it. End that with 'akkakv drain {_self} --undo'.");
        if (stored.ReadOnlyBecause is { } readOnly)
            reasons.Add($"The store takes no writes: {readOnly}");
        if (WhyNoQuorum(views, status?.N ?? plan.Actors.Topology.ReplicaCount, LayoutOf(status)) is { } noQuorum)
            reasons.Add(noQuorum);
        if (plan.Security?.NotReadyBecause is { } noUsers)
            reasons.Add(noUsers);
        RecoveryStatusResponse? recovery = await RecoveryAsync();
        if (recovery is { IsFounded: false })
            reasons.Add($"{FirstReadiness.WhyNoVote(recovery)} {(reasons.Count == 0 ? runtime.PeerProblems : "")}".TrimEnd());
        else if (reasons.Count == 0 && plan.Actors.Votes && await _first.WhyNotAsync(recovery) is { } starting)
            reasons.Add(starting);
        var facts = StoreFacts.Of(stored, store.Identity, Siblings.CountRefusedKeys(), LastBackup.AgeSeconds, LastInstant.AgeSeconds);
        return new NodeHealth(_self.Name, reasons.Count == 0, reasons, facts)
        {
            Warnings = [.. await WarningsAsync(views.FirstOrDefault(), recovery), .. WarningsOf(directory)],
        };
    }

    /// <summary>Null when the node is busy, has stopped, or never votes.</summary>
    public async Task<RecoveryStatusResponse?> RecoveryAsync() => plan.Actors.Votes
        ? await gateway.AskAsync<RecoveryStatusResponse>(ActorRole.Recovery, static to => new RecoveryStatusRequest(to), default)
        : null;

    private DatacenterLayout? LayoutOf(ClusterStatus? status) =>
        status is null ? plan.Actors.Topology.Datacenters : DatacenterLayout.Of(status.Datacenters);

    // A datacenter that is cut off must keep its clients, because it still serves local quorums.
    private static bool HasLocalQuorum(IReadOnlyList<MemberInfo> members, DatacenterLayout? layout) =>
        members.FirstOrDefault(static member => member.Self)?.Datacenter is { } own
        && members.Count(member => member.Reachable && member.Datacenter == own) > layout?.ReplicasOf(own) / 2;

    private string? WhyNoQuorum(GatewayMembersResponse[] views, int replicas, DatacenterLayout? layout)
    {
        QuorumDefaults quorum = plan.Actors.Gateway.Quorum;
        foreach (GatewayMembersResponse view in views)
        {
            if (view.Members.Count == 0)
                return $"The node does not know its ring yet. If this lasts, check the other members. {runtime.PeerProblems}".TrimEnd();
            int needed = Math.Min(quorum.NeededOf(replicas), view.Members.Count);
            int reachable = view.Members.Count(static member => member.Reachable);
            if (reachable < needed && !HasLocalQuorum(view.Members, layout))
                return $"A default quorum needs {needed} reachable members; this node reaches {reachable}. {runtime.PeerProblems}";
        }

        return null;
    }

    private async Task<List<string>> WarningsAsync(GatewayMembersResponse? known, RecoveryStatusResponse? recovery)
    {
        List<string> warnings = known is { ClockAhead.Ticks: > 0 } ? [ClockAhead(known.ClockAhead)] : [];
        warnings.AddRange(plan.Security?.Warnings ?? []);
        if (recovery is { IsFounded: true, PartitionsLeft: > 0 and var recovering })
        {
            warnings.Add($"This node has not caught up with the strong keys of {recovering} partitions, and does not vote on them. "
                + "It needs all other owners for that: bring back the members that are away.");
        }

        if (plan.Actors.Votes
            && await gateway.AskAsync<RefillStatusResponse>(ActorRole.AntiEntropy, static to => new RefillStatusRequest(to), default)
                is { PartitionsLeft: > 0 and var lacking })
        {
            warnings.Add($"This node may lack keys of {lacking} partitions, and is comparing them with all other owners. "
                + "Keep those running: reads of absent keys may fail without them.");
        }

        return warnings;
    }

    private IEnumerable<string> WarningsOf(DirectoryStatusResponse? directory)
    {
        if (directory is not null && directory.Loss.IsRecentAt(clock.GetUtcNow().ToUnixTimeMilliseconds()))
            yield return DirectoryEvents.TextOf(directory.Loss);
        foreach (string folder in _outdatedLogs.Where(Directory.Exists))
            yield return DirectoryEvents.FolderText(folder);
    }

    private static string ClockAhead(TimeSpan ahead) => FormattableString.Invariant(
        $"This node's clock is {ahead.TotalSeconds:#,0} s ahead of every other member's. Until it is corrected, the node issues no ")
            + "Snowflake ids and takes no values that expire.";

    private string? WhyNoMember(ClusterStatus status)
    {
        if (status.Everyone().Any(member => member.Name == _self.Name))
        {
            _hasBelonged = true;
            return null;
        }

        if (status.Staged.Any(change => change.Member?.Name == _self.Name))
            return "The node waits to join: its join is staged. Review it with 'akkakv cluster plan', and start it with 'akkakv "
                + "cluster commit'.";
        return _hasBelonged
            ? "The node has left the cluster, and the other members hold its data. Stop it, or start it again with --join."
            : $"The node is not a member: it has left, or its join is not staged. Stage it with 'akkakv cluster join {_self} …', "
                + "or start it again with --join.";
    }
}
