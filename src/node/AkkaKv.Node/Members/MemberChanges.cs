using AkkaKv.Api;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Members;

/// <summary>Makes AkkaKv's topology follow the Akka cluster's members. It has no state.</summary>
internal static class MemberChanges
{
    /// <summary>Stages the changes that are missing, and commits them where the rules say so.</summary>
    /// <param name="order">Who makes the changes. A node that does not lead only removes the changes that are done.</param>
    /// <param name="now">On the clock of <see cref="PendingMemberChange.Since"/>.</param>
    /// <param name="describe">Requests the endpoint, URL, zone and weight of a node that joins. Null when it does not respond.</param>
    public static async Task<ChangesMade> MakeAsync(
        IClusterAdmin api,
        RingInfo ring,
        IReadOnlyList<PendingMemberChange> changes,
        MemberOrder order,
        MemberRules rules,
        TimeSpan now,
        Func<PendingMemberChange, Task<ClusterMember?>> describe)
    {
        if ((await api.StatusAsync()).ValueOrDefault is not { ClusterId.Length: > 0 } info)
            return new ChangesMade([], "");
        bool leads = order.Leads(info);

        // Staged changes wait until no other change is running, and leaves also until they are old enough.
        bool commits = rules.Mode == MemberEventMode.Commit;
        int replicas = commits && info.Datacenters is null ? Math.Min(rules.RaiseNTo, (info.Next ?? info.Members).Count) : 0;
        bool waits = commits && (info.Staged.Count > 0 || replicas > (info.NextN ?? info.N));
        var done = new List<PendingMemberChange>();
        var log = new List<string>();
        foreach (PendingMemberChange change in changes)
        {
            // A member that has stopped cleanly cannot hand over its data either, and the change would wait for it without a limit.
            bool isOverdue = commits && !change.IsThere && change.Since <= now - rules.LeaveAfter;
            bool hasStopped = isOverdue && LeaveRules.IsUnreachable(ring, change.Name);
            if (NeededFor(change, info, hasStopped) is { } needed)
            {
                // Akka's cluster may form after an operator has staged a leave, which is no return of that member.
                if (rules.LeavesOnCommand && needed.Change.Kind == ChangeKind.Leave
                    && (!needed.TakenBack || (change.IsFirstSight && !needed.Change.Dead)))
                    done.Add(change);
                else if (leads && (needed.TakenBack || MayStage(needed.Change, info, ring, isOverdue)))
                    log.Add(await StageAsync(api, change, needed, describe));
            }
            else if (!waits && !IsLeaving(change, info))
            {
                done.Add(change);
            }
        }

        bool mayCommit = waits && log.Count == 0 && info.Phase == TopologyPhase.Settled
            && !changes.Any(change => IsYoung(change, info, now - rules.LeaveAfter));
        if (leads && mayCommit && LeaveRules.ObstacleOf(info.Staged, info, ring) is { } obstacle)
            return new ChangesMade(done, obstacle, IsWarning: true);
        if (leads && mayCommit)
            log.Add(info.Staged.Count > 0 ? await CommitAsync(api) : DetailOf(await api.StageAsync(ClusterChange.OfReplicas(replicas))));
        return new ChangesMade(done, string.Join(" ", log.Where(text => text.Length > 0)));
    }

    /// <summary>The missing change. Null when the topology shows the member's state, or will after the running change.</summary>
    internal static (ClusterChange Change, bool TakenBack)? NeededFor(
        PendingMemberChange pending, ClusterStatus info, bool hasStopped = false)
    {
        bool belongs = info.Everyone().Any(member => member.Name == pending.Name);
        ClusterChange? staged = info.Staged.FirstOrDefault(change => change.Node == pending.Name || change.Member?.Name == pending.Name);
        if (pending.IsThere && belongs)
            return staged is { Kind: ChangeKind.Leave } ? (staged, true) : null;
        if (pending.IsThere)
            return staged is null ? (new ClusterChange(ChangeKind.Join, pending.Name), false) : null;
        if (belongs && hasStopped && staged is { Kind: ChangeKind.Leave, Dead: false })
            return (staged, true);
        if (belongs)
            return staged is null ? (new ClusterChange(ChangeKind.Leave, pending.Name, Dead: pending.IsDead || hasStopped), false) : null;
        return staged is { Kind: ChangeKind.Join } ? (staged, true) : null;
    }

    // During a change, a dead leave takes effect without a commit.
    private static bool MayStage(ClusterChange change, ClusterStatus info, RingInfo ring, bool isOverdue) =>
        !change.Dead || info.Phase == TopologyPhase.Settled || (isOverdue && LeaveRules.ObstacleOf([change], info, ring) is null);

    // The member has returned while the change that removes it is running. It joins after that change.
    private static bool IsLeaving(PendingMemberChange pending, ClusterStatus info) =>
        pending.IsThere && info.Next is { } next && next.All(member => member.Name != pending.Name);

    // It may still return, for example in a rolling restart.
    private static bool IsYoung(PendingMemberChange pending, ClusterStatus info, TimeSpan since) =>
        !pending.IsThere
            && pending.Since > since
            && info.Staged.Any(change => change.Kind == ChangeKind.Leave && change.Node == pending.Name);

    private static async Task<string> StageAsync(
        IClusterAdmin api, PendingMemberChange pending, (ClusterChange Change, bool TakenBack) needed,
        Func<PendingMemberChange, Task<ClusterMember?>> describe)
    {
        ClusterChange change = needed.Change;
        if (change is { Kind: ChangeKind.Join, Member: null } && !needed.TakenBack)
        {
            if (await describe(pending) is not { } member)
                return $"{pending.Name} is up in the Akka cluster and will join, but its node has not reported its endpoint yet, or "
                    + "was started as a founder. It is asked again.";
            change = change with { Member = member };
        }

        KvResult<ChangeReceipt> result = needed.TakenBack ? await api.UnstageAsync(change.Node) : await api.StageAsync(change);
        string what = $"{(needed.TakenBack ? "take back" : "stage")} the {EnumText.Of(change.Kind)} of {change.Node}";
        return result.TryGetValue(out ChangeReceipt? receipt, out KvError? error)
            ? $"The Akka cluster's members changed: {what}. {receipt.Detail}"
            : $"The Akka cluster's members changed, but the topology did not {what}: {error.Detail}";
    }

    private static async Task<string> CommitAsync(IClusterAdmin api)
    {
        if (!(await api.PlanAsync()).TryGetValue(out ChangePlanInfo? plan, out KvError? problem))
            return problem.Detail;
        return DetailOf(await api.CommitAsync(plan.Epoch));
    }

    private static string DetailOf(KvResult<ChangeReceipt> result) => result.ValueOrDefault?.Detail ?? result.Error!.Detail;
}
