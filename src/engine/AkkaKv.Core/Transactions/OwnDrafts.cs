using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Runs the commands of a group directly on the drafts of those keys whose primaries are on its event loop.</summary>
/// <remarks>
/// Invariants: either all steps of a call run here or none does, and each after the unsent writes of its key. After a refusal the draft
/// may lack a change that a client has seen, so the group never commits.
/// </remarks>
internal sealed class OwnDrafts(
    TransactionId id, TransactionCoordinator coordinator, Workspace workspace, StepSender primaries, long replyBytesMax)
{
    // Each step of a round is a message of its own, so other clients get their turns in between.
    private const int StepsMax = 64;

    public bool IsOwn(EntryKey key) =>
        StoreKey.CanBe(key.Bucket, key.Name.Span) && primaries.Leads(StoreKey.Holding(key.Bucket, key.Name.Span));

    public bool TryHold(IActorContext context, EntryKey key) => DraftOf(context, workspace.KeyOf(key), mayTake: true) is not null;

    /// <returns>Null when the steps need a round.</returns>
    public KvResult<ReadOnlyMemory<byte>[]>? TryRun(IActorContext context, IReadOnlyList<TransactionStep> steps, bool dropsReplies)
    {
        if (!workspace.MayUseDrafts || steps.Count is 0 or > StepsMax)
            return null;
        var targets = new (WorkspaceKey Key, KeyDraft Draft)[steps.Count];
        for (int at = 0; at < targets.Length; at++)
        {
            WorkspaceKey key = workspace.KeyOf(steps[at].Key);
            if (steps[at].Command is not { Command.IsInternal: false }
                || DraftOf(context, key, mayTake: at == targets.Length - 1 && workspace.MayTakeAtOnce) is not { } draft)
                return null;
            targets[at] = (key, draft);
        }

        (var replies, long bytes) = (new ReadOnlyMemory<byte>[steps.Count], 0);
        for (int at = 0; at < replies.Length && workspace.Failure is null; at++)
        {
            (WorkspaceKey key, KeyDraft draft) = targets[at];
            foreach (TransactionStep earlier in workspace.UseDraft(key))
                _ = Run(context, key, draft, earlier, dropsReply: true);
            (replies[at], KeyEventKind? change) = Run(context, key, draft, steps[at] with { Part = workspace.Part }, dropsReplies);
            if (change is not null)
                workspace.NoteWrite(key, steps[at].Command!);
            if ((bytes += replies[at].Length) > replyBytesMax)
                workspace.Failure ??= RequestErrors.ObjectTooLarge(bytes, replyBytesMax);
        }

        return (workspace.Failure = workspace.Refusal) ?? (KvResult<ReadOnlyMemory<byte>[]>)replies;
    }

    private KeyDraft? DraftOf(IActorContext context, WorkspaceKey key, bool mayTake)
    {
        if (key.Held is null && coordinator.HeldAtOnce(context, key.Name, mayTake) is { } held)
            workspace.OnHeld(key, held);
        return key.Held is null ? null : primaries.DraftOf(context, key.Held.Key, id);
    }

    private CommandResult Run(IActorContext context, WorkspaceKey key, KeyDraft draft, TransactionStep step, bool dropsReply)
    {
        CommandResult result = default;
        workspace.Failure ??= draft.Run(context, step.Command!, primaries.BytesMaxOf(key.Held!.Key), out result);
        if (workspace.Failure is null && dropsReply && new Reply(result.Reply) is { IsError: true } refusal)
            workspace.Failure = TransactionErrors.Refused(refusal.Text);
        if (result.Change is { } kind)
            coordinator.OnChanged(key.Held!, step, kind);
        return result;
    }
}
