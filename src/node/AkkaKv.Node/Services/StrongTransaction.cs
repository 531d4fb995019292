using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Registers;
using AkkaKv.Node.Callers;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Runs a request on strong keys with different tags or buckets, as a transaction with a part for each register.</summary>
internal sealed class StrongTransaction(INodeRuntime runtime, GatewayCalls gateways, RegisterParts parts) : ITransactionBody
{
    // That of the present attempt, once its steps have run on this node.
    private StrongResult? _pending;

    // The result of the commit; empty before it.
    private ReadOnlyMemory<byte> _committed;

    private StrongRequest Request => parts.Request;

    public async Task<KvResult<StrongResult>> RunAsync(KvLimits limits, TimeProvider clock)
    {
        long bytesMax = 3L * limits.ValueBytesMax;
        bool isBounded = Request is { IsRead: true, ObjectBytesMax: > 0 } && Request.ObjectBytesMax < bytesMax;
        var options = new AttemptOptions(new RequestOptions(Timeout: Request.Timeout), clock.GetUtcNow())
        {
            Keys = parts.Registers,
            ReplyBytesMax = isBounded ? Request.ObjectBytesMax : bytesMax,
        };
        (KvError? error, _) = await AttemptDriver.RunAsync(this, new AttemptLoop(parts.Traits, options, limits.RequestTimeout), clock);
        if (error is null)
            return parts.ResultOf(_committed, _pending) ?? (KvResult<StrongResult>)TransactionErrors.Undecided();
        if (error.Code == KvErrorCode.ObjectTooLarge)
            return isBounded ? error with { ObjectBytes = bytesMax } : StrongErrors.ResultTooLarge((int)bytesMax);
        return error;
    }

    /// <summary>Makes one attempt for the client of another node.</summary>
    public async ValueTask<(ProgramOutcome Outcome, ReadOnlyMemory<byte> Result)> RunForwardedAsync(AttemptOptions options) =>
        await AttemptAsync(options with { Keys = parts.Registers, MayShare = true }) switch
        {
            null => (ProgramOutcome.Done, _committed),
            { Error.Outcome: not KvOutcome.NotAttempted } => (ProgramOutcome.Unknown, default),
            { Error.Code: KvErrorCode.PreconditionFailed } => (ProgramOutcome.Conflict, default),
            _ => (ProgramOutcome.Declined, default),
        };

    public async ValueTask<FailedAttempt?> AttemptAsync(AttemptOptions options)
    {
        _pending = null;
        options = options with { Program = options.MayForward ? parts.ToProgram() : default };
        using var transaction = new NodeTransaction(runtime, gateways, options, options.Options, ended: static _ => { });

        // With a result, another node has run the request.
        (ReadOnlyMemory<byte>? result, KvError? error) = options.MayShare ? await transaction.BeginAsync() : default;
        if (result is null && error is null && (await RunStepsAsync(transaction)).TryGetValue(out _pending, out error))
        {
            ReadOnlyMemory<byte> forOrigin = options.Origin is null ? default : RegisterCodec.Encode(_pending);
            if (forOrigin.Length > AttemptOptions.ProgramBytesMax)
                return new(TransactionErrors.MustRunAlone);
            (result, error) = await transaction.CommitAsync([], forOrigin, hasEffects: false);
            result ??= forOrigin;
        }

        _committed = result.GetValueOrDefault();
        return error is null ? null : new(error);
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
