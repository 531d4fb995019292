using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>Stages and commits the move of one member, and no other change.</summary>
internal static class MoveCommit
{
    private const int AttemptsMax = 3;

    /// <param name="notes">Receives a line for each staged change of the member that is removed.</param>
    public static async Task<KvResult<ChangeReceipt>> RunAsync(
        IClusterAdmin admin, ClusterChange move, TextWriter notes, CancellationToken cancellation)
    {
        KvResult<ChangeReceipt> staged = await StageAsync(admin, move, notes, cancellation);
        if (staged.Error is not null)
            return staged;
        if (!(await admin.PlanAsync(cancellation)).TryGetValue(out ChangePlanInfo? plan, out KvError? error))
            return error;
        if (plan.Staged is [{ Kind: ChangeKind.Move } only] && only.Node == move.Node)
            return await admin.CommitAsync(plan.Epoch, cancellation);
        return new KvError(
            KvErrorCode.ChangeRefused,
            $"The move of {move.Node} is staged but not committed, because the plan has other changes. Review them with "
                + "'akkakv cluster plan', then run 'akkakv cluster commit'.");
    }

    // A member has one staged change at most. While it is away, Akka's member events stage its leave, and do so again after a removal.
    private static async Task<KvResult<ChangeReceipt>> StageAsync(
        IClusterAdmin admin, ClusterChange move, TextWriter notes, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            KvResult<ChangeReceipt> result = await admin.StageAsync(move, cancellation);
            if (result.Error is not { Code: KvErrorCode.ChangeRefused } || attempt > AttemptsMax)
                return result;
            ClusterStatus status = (await admin.StatusAsync(cancellation)).Value;
            if (status.Staged.FirstOrDefault(change => change.Node == move.Node) is not { Kind: ChangeKind.Leave or ChangeKind.Move } old)
                return result;
            if ((await admin.UnstageAsync(move.Node, cancellation)).Error is null)
                await notes.PrintLineAsync($"Removed the staged {EnumText.Of(old.Kind)} of {move.Node}.");
        }
    }
}
