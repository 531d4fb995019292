using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Runs a request on strong keys with different tags, as a transaction with a part for each register.</summary>
/// <remarks>Each register that takes part in the outcome records the request's id, so a repetition finds that outcome.</remarks>
internal sealed class StrongTransaction(INodeRuntime runtime, GatewayCalls gateways, StrongRequest request)
{
    // The positions of the steps of each register.
    private readonly int[][] _parts =
    [
        .. Enumerable.Range(0, request.Steps.Count).GroupBy(at => StoreKey.Holding(request.Bucket, request.Steps[at].Key.Span))
            .Select(static part => part.ToArray()),
    ];

    public static bool IsNeededBy(StrongRequest request) => request.Steps.Count > 1 && request.Steps.Any(
        step => !StrongNames.RegisterOf(step.Key.Span).SequenceEqual(StrongNames.RegisterOf(request.Steps[0].Key.Span)));

    public async Task<KvResult<StrongResult>> RunAsync(KvLimits limits, TimeProvider clock)
    {
        long began = clock.GetTimestamp(), bytesMax = 3L * limits.ValueBytesMax;
        bool isBounded = request is { IsRead: true, ObjectBytesMax: > 0 } && request.ObjectBytesMax < bytesMax;
        var options = new AttemptOptions(new RequestOptions(Timeout: request.Timeout), clock.GetUtcNow())
        {
            IsOptimistic = request.IsRead,
            ReplyBytesMax = isBounded ? request.ObjectBytesMax : bytesMax,
        };
        do
        {
            KvResult<StrongResult> result = await AttemptAsync(options);
            if (result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
                return isBounded ? large with { ObjectBytes = bytesMax } : StrongErrors.ResultTooLarge((int)bytesMax);
            if (result.Error is not { Code: KvErrorCode.PreconditionFailed })
                return result;
            options = options with { IsOptimistic = false, IsRepeated = true };
        }
        while (clock.GetElapsedTime(began) < (request.Timeout ?? limits.RequestTimeout));
        return TransactionErrors.Contended();
    }

    private async Task<KvResult<StrongResult>> AttemptAsync(AttemptOptions options)
    {
        IReadOnlyList<KeyChange> changes = [];
        using var transaction = new NodeTransaction(runtime, gateways, options, done => changes = done.Changes);
        if (!(await RunPartsAsync(transaction, static _ => StepsMode.Try)).TryGetValue(out StepsOutcome[]? tried, out KvError? error))
            return error;
        bool succeeds = Array.TrueForAll(tried, static part => part.Result.Succeeded);
        if (tried.Any(static part => part is { IsRepeated: true, Result.Succeeded: true }) && !tried.All(static part => part.IsRepeated))
            return StrongErrors.IdReused();

        // After a failed condition only its own register runs its steps, to record the failure.
        KvResult<StepsOutcome[]> run = request.IsRead
            ? tried
            : await RunPartsAsync(transaction, at => tried[at].Result.Succeeded == succeeds ? StepsMode.Run : StepsMode.Describe);
        if ((run.Error ?? await transaction.CommitAsync(result: default, hasEffects: false)) is { } failure)
            return failure;
        var results = new StepResult[request.Steps.Count];
        foreach ((int[] part, StepsOutcome outcome) in _parts.Zip(run.Value))
        {
            long version = changes.FirstOrDefault(change => change.Key == KeyOf(part))?.Version ?? 0;
            foreach ((int at, StepResult step) in part.Zip(outcome.Result.Steps))
                results[at] = step.Version == RegisterSteps.PendingVersion ? step with { Version = version } : step;
        }

        return new StrongResult(succeeds, results);
    }

    private async Task<KvResult<StepsOutcome[]>> RunPartsAsync(NodeTransaction transaction, Func<int, StepsMode> modeOf)
    {
        KvResult<ReadOnlyMemory<byte>[]> replies = await transaction.RunAsync([.. _parts.Select(StepOf)]);
        StepsOutcome[] outcomes = [.. (replies.ValueOrDefault ?? []).Select(RegisterSteps.OutcomeOf).OfType<StepsOutcome>()];
        return outcomes.Length == _parts.Length ? outcomes : replies.Error ?? TransactionErrors.Unreadable();

        CommandStep StepOf(int[] part, int index) => new(
            KeyOf(part), RegisterSteps.Encode(modeOf(index), request.IsRead ? null : request.Id, part.Select(at => request.Steps[at])));
    }

    private EntryKey KeyOf(int[] part) => new(request.Bucket, request.Steps[part[0]].Key);
}
