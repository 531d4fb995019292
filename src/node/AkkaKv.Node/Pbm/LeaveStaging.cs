using Akka.Cluster;
using AkkaKv.Api;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Pbm;

/// <summary>Stages the leave from the store of a member that a command removes from the Akka cluster (ADR 81).</summary>
internal static class LeaveStaging
{
    /// <summary>Call it before the removal: the return of the member unstages only a leave that is staged by then.</summary>
    public static async Task StageAsync(CommandCall call, Member member, bool isDead)
    {
        if (!call.Target.StagesLeaves || NodeRoles.NameOf(member) is not { } name)
            return;
        string? problem = await TryStageAsync(call.Target.Node, new ClusterChange(ChangeKind.Leave, name, Dead: isDead), call.Cancellation);
        await call.WriteAsync(problem is null
            ? $"The leave of {name} from the store is staged until it returns. See 'akkakv cluster plan'."
            : $"Staging the leave of {name} from the store failed. {problem} See 'akkakv cluster status'.");
    }

    private static async Task<string?> TryStageAsync(IAkkaKvNode node, ClusterChange leave, CancellationToken cancellation)
    {
        if (!(await node.StatusAsync(cancellation)).TryGetValue(out ClusterStatus? status, out KvError? error))
            return error.Detail;
        if (status.Staged.Contains(leave))
            return null;

        // During a change, a dead leave takes effect without a commit.
        if (status.Phase != TopologyPhase.Settled)
            return "Another change is running.";

        // The request would delay the command until its timeout, and might be decided after the member has returned.
        IReadOnlyList<MemberInfo> known = (await node.MembersAsync(cancellation)).ValueOrDefault ?? [];
        int reachable = status.Members.Count(member => known.Any(one => one.Name == member.Name && (one.Reachable || one.Self)));
        return 2 * reachable <= status.Members.Count
            ? "The store has no reachable majority."
            : (await node.StageAsync(leave, cancellation)).Error?.Detail;
    }
}
