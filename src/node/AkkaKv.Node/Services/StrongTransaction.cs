using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Callers;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Runs a request on strong keys with different tags or buckets, as a transaction with a part for each register.</summary>
internal sealed class StrongTransaction(INodeRuntime runtime, GatewayCalls gateways, RegisterParts parts)
{
    // That of the present attempt, once its steps have run on this node.
    private StrongResult? _pending;

    private StrongRequest Request => parts.Request;

    private TransactionTraits Traits => new()
    {
        OnlyReads = Request.IsRead,
        HasOwnOptions = Request.Timeout is not null,
        IsLarge = Request.Steps.Sum(static step => step.Key.Length + step.Value.Length) > AttemptOptions.ProgramBytesMax,
    };

    public async Task<KvResult<StrongResult>> RunAsync(KvLimits limits, TimeProvider clock)
    {
        long began = clock.GetTimestamp(), bytesMax = 3L * limits.ValueBytesMax;
        bool isBounded = Request is { IsRead: true, ObjectBytesMax: > 0 } && Request.ObjectBytesMax < bytesMax;
        var options = new AttemptOptions(new RequestOptions(Timeout: Request.Timeout), clock.GetUtcNow())
        {
            ReplyBytesMax = isBounded ? Request.ObjectBytesMax : bytesMax,
        };
        AttemptPlan plan = AttemptPolicy.First(Traits, parts.Registers);
        while (true)
        {
            (ReadOnlyMemory<byte> committed, KvError? error) = await AttemptAsync(options with
            {
                IsOptimistic = plan.IsOptimistic,
                IsRepeated = plan.IsRepeated,
                MayShare = plan.MayShare,
                Program = plan.MayForward ? parts.ToProgram() : default,
            });
            if (error is null)
                return parts.WithVersions(committed, _pending) ?? (KvResult<StrongResult>)TransactionErrors.Undecided();
            bool hasTime = clock.GetElapsedTime(began) < (Request.Timeout ?? limits.RequestTimeout);
            (plan, _pending) = (AttemptPolicy.After(plan, error, hasTime), null);
            if (plan.Next == NextAttempt.NoneForConflicts)
                return TransactionErrors.Contended();
            if (plan.IsOver && error.Code == KvErrorCode.ObjectTooLarge)
                return isBounded ? error with { ObjectBytes = bytesMax } : StrongErrors.ResultTooLarge((int)bytesMax);
            if (plan.IsOver)
                return error;
        }
    }

    /// <summary>Makes one attempt for the client of another node.</summary>
    public async ValueTask<(ProgramOutcome Outcome, ReadOnlyMemory<byte> Result)> RunForwardedAsync(AttemptOptions options) =>
        await AttemptAsync(options with { MayShare = true }) switch
        {
            { Error: null } done => (ProgramOutcome.Done, done.Result),
            { Error.Outcome: not KvOutcome.NotAttempted } => (ProgramOutcome.Unknown, default),
            { Error.Code: KvErrorCode.PreconditionFailed } => (ProgramOutcome.Conflict, default),
            _ => (ProgramOutcome.Declined, default),
        };

    private async ValueTask<(ReadOnlyMemory<byte> Result, KvError? Error)> AttemptAsync(AttemptOptions options)
    {
        options = options with { Keys = parts.Registers, IsBlind = true, ReportsVersions = true };
        using var transaction = new NodeTransaction(runtime, gateways, options, ended: static _ => { });
        (ReadOnlyMemory<byte>? ofOtherNode, KvError? error) = options.MayShare ? await transaction.BeginAsync() : default;
        if (ofOtherNode is { } result)
            return (result, null);
        if (error is not null || !(await RunStepsAsync(transaction)).TryGetValue(out _pending, out error))
            return (default, error);
        ReadOnlyMemory<byte> forOrigin = options.Origin is null ? default : RegisterCodec.Encode(_pending);
        if (forOrigin.Length > AttemptOptions.ProgramBytesMax)
            return (default, TransactionErrors.MustRunAlone);
        (ReadOnlyMemory<byte>? committed, error) = await transaction.CommitAsync([], forOrigin, hasEffects: false);
        return (committed.GetValueOrDefault(), error);
    }

    private async ValueTask<KvResult<StrongResult>> RunStepsAsync(NodeTransaction transaction)
    {
        if (!(await transaction.RunAsync(StepsOf(parts.Tries))).TryGetValue(out ReadOnlyMemory<byte>[]? replies, out KvError? error)
            || !parts.Decide(replies).TryGetValue(out StepsDecision? decision, out error))
            return error;
        CommandStep[] steps = StepsOf(decision.Next);
        if (steps.Length == 0 || (decision.Succeeds && transaction.TryDefer(steps)))
            return parts.Join(decision, replies: []);
        return (await transaction.RunAsync(steps)).TryGetValue(out replies, out error) ? parts.Join(decision, replies) : error;
    }

    private CommandStep[] StepsOf(IEnumerable<PartStep> steps) =>
        [.. steps.Select(step => new CommandStep(parts.Registers[step.Part], parts.CommandOf(step)))];
}
