using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Commands of one bucket in several groups: the first ones of a pipeline, or <see cref="BlindWrites"/>.</summary>
/// <param name="timeout">For each round of their transaction.</param>
/// <param name="ended">Gets the results of all these commands, or the error of all. It is called once.</param>
internal sealed class SpanningRun(
    TransactionStep[] steps, RequestOptions options, TimeSpan timeout, Action<IActorContext, KvResult<OperationResult[]>> ended)
{
    public TransactionStep[] Steps => steps;

    public string Bucket => steps[0].Key.Bucket;

    public RequestOptions Options => options;

    public TimeSpan Timeout => timeout;

    public bool Writes { get; } = Array.Exists(steps, static step => !step.Command!.IsRead);

    public required TimeSpan ArrivedAt { get; init; }

    /// <inheritdoc cref="TransactionId.BeganTicks"/>
    public required long BeganTicks { get; init; }

    /// <summary>If the reply of one command is an error, none has an effect.</summary>
    public bool AbortsAtError { get; init; }

    /// <inheritdoc cref="TransactionAttempt.Origin"/>
    public ProgramRequest? Origin { get; init; }

    /// <summary>Reads may end while their transaction continues.</summary>
    public bool HasEnded { get; private set; }

    public bool IsLate(IActorContext context) => context.Now - ArrivedAt > timeout;

    public void End(IActorContext context, KvResult<OperationResult[]> outcome)
    {
        Invariant.Require(!HasEnded || !Writes, "writes have one outcome", outcome.Error);
        if (HasEnded)
            return;
        HasEnded = true;
        ended(context, outcome);
    }
}
