using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Runs a transaction that is one request with writes in several groups, such as an MSET, with the origin's pipelines.</summary>
internal static class BlindWrites
{
    /// <returns>False when it must run by itself.</returns>
    public static bool TryJoin(IActorContext context, ClientTransactions all, TransactionRequest request)
    {
        (TransactionAttempt attempt, OriginView view) = (request.Attempt, all.Calls.View);
        if (view.Groups.All.Count == 1 || request.Action != TransactionAction.Commit
            || attempt is not { MayShare: true, Origin: null, Options.WithoutContext: true } || !SpansGroups(view.Groups, request.Steps))
            return false;
        TimeSpan timeout = attempt.Options.Timeout ?? view.Options.Timeout;
        all.Pipelines.Add(context, new SpanningRun([.. request.Steps], attempt.Options, timeout, (then, end) => Respond(then, request, end))
        {
            ArrivedAt = context.Now,
            BeganTicks = attempt.BeganTicks,
            AbortsAtError = true,
        });
        return true;
    }

    private static bool SpansGroups(GroupMap groups, IReadOnlyList<TransactionStep> steps)
    {
        (Group? first, bool spans) = (null, false);
        foreach ((EntryKey key, CommandOperation? command) in steps)
        {
            if (!key.CanExist || key.Bucket != steps[0].Key.Bucket || StrongNames.IsStrong(key.Bucket)
                || !SpanningPipelines.MayJoin(command))
                return false;
            Group? group = spans ? null : groups.Of(StoreKey.Of(key.Bucket, key.Name.Span));
            spans |= !ReferenceEquals(first ??= group, group);
        }

        return spans;
    }

    private static void Respond(IActorContext context, TransactionRequest request, KvResult<OperationResult[]> outcome)
    {
        var changes = new KeyChanges();
        foreach ((TransactionStep step, OperationResult result) in request.Steps.Zip(outcome.ValueOrDefault ?? []))
        {
            if (result.Change is { } kind)
                changes.Note(step, kind, version: 0);
        }

        ClientTransactions.CountEnd(context, outcome.Error, committed: 1);
        context.Send(request.ReplyTo, new TransactionResponse(outcome.Error) { Changes = changes.All });
    }
}
