using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Runs commands of several groups as one transaction. So none overtakes another, and all wait for one round of syncs.</summary>
/// <param name="runs">They have the same bucket and options, and take effect in this order.</param>
/// <param name="ended">Gets the results of all commands, or the error of all. It is never called within <see cref="Begin"/>.</param>
internal sealed class SpanningPipeline(
    ClientTransactions all, List<SpanningRun> runs, Action<IActorContext, SpanningPipeline, KvResult<OperationResult[]>> ended)
{
    // The replies of so many pipelines may have their full size.
    private const int LargeRunsMax = 4;

    private readonly TransactionStep[] _steps = [.. runs.SelectMany(static run => run.Steps)];
    private readonly TimeSpan _timeout = runs.Max(static run => run.Timeout);
    private GroupParts _parts = null!;

    public List<SpanningRun> Runs => runs;

    /// <summary>Pipelines wait together for their keys for so long. The other half of their time is for an attempt of each.</summary>
    public TimeSpan SharedTimeout => _timeout / 2;

    /// <returns>The error of an invalid command; null when it has begun.</returns>
    public KvError? Begin(IActorContext context)
    {
        var attempt = new TransactionAttempt(context.Random.NextUInt64(), runs.Min(static run => run.BeganTicks), runs[0].Options)
        {
            ReplyBytesMax = Pipeline.ReplyBytesMax * Math.Min(runs.Count, LargeRunsMax),
        };
        _parts = new GroupParts(all.Calls, new TransactionId(context.Self, attempt.Number, attempt.BeganTicks), attempt)
        {
            Timeout = runs.Count > 1 ? SharedTimeout : _timeout,
        };
        if (_parts.Distribute(_steps) is { } invalid)
            return invalid;
        foreach (SpanningRun run in runs)
        {
            if (run is { Origin: { } program, Writes: true } && _parts.PartOf(program.Key) is { Steps: [] } unused)
                GroupParts.AddHold(unused, program.Key);
        }

        // Under contention the pipelines of all nodes meet in one transaction, which has few rivals.
        new HoldRound(_parts, isOrdered: false, OnHeld).Begin(context);
        return null;
    }

    private void OnHeld(IActorContext context, KvError? error)
    {
        for (int at = 0; at < _steps.Length && error is null; at++)
            error = _steps[at].Command!.Bounded(_parts.Results[at]).Error ?? (PrecedesClients(at) ? TransactionErrors.MustRunAlone : null);
        for (int at = 0, first = 0; at < runs.Count && error is null; first += runs[at++].Steps.Length)
        {
            OperationResult[] results = _parts.Results[first..(first + runs[at].Steps.Length)];
            if ((runs[at].AbortsAtError && Array.Exists(results, static one => one.IsErrorReply))
                || results.Sum(static one => one.Reply.Length) > Pipeline.ReplyBytesMax)
                error = TransactionErrors.MustRunAlone;

            // A pipeline that only reads may run twice.
            if (runs[at] is { Origin: { } program, Writes: true })
                _parts.AddProgram(program, StepResults.Encode(results, []), hasEffects: false);
        }

        _parts.Timeout = _timeout;
        if (error is null)
            new TransactionCommit(_parts, all, End).Begin(context);
        else
            End(context, error);
    }

    // Blocked clients come before the next command on their key, so these commands cannot share a transaction.
    private bool PrecedesClients(int at) => _parts.Results[at] is { HasBlockedClients: true, Change: not null }
        && Array.FindIndex(_steps, at + 1, later => later.Key == _steps[at].Key) >= 0;

    private void End(IActorContext context, KvError? error)
    {
        _parts.Release(context);
        all.Pipelines.Forwarding.OnTransaction(context, metRival: _parts.HasWaited || error?.Code == KvErrorCode.PreconditionFailed);
        ended(context, this, error ?? (KvResult<OperationResult[]>)_parts.Results);
    }
}
