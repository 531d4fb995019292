using AkkaKv.Api;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides whether a refused command or transaction runs again. See ADR 102.</summary>
/// <remarks>Programs for Redis expect a slow reply, but no error. So a node repeats what has certainly had no effect.</remarks>
internal static class RetryPolicy
{
    // Both in timeouts of a request.
    private const int PatienceTimeouts = 10;
    private const int MajorityPatienceTimeouts = 2;

    private const int CommandTriesMax = 3;

    /// <param name="timeout">The node's default for a request.</param>
    /// <param name="forSize">Further time for a large transaction.</param>
    public static NextAttempt OfTransaction(
        in AttemptPlan plan, RefusedAttempt attempt, RequestOptions options, TimeSpan timeout, TimeSpan forSize = default)
    {
        bool hasTime = attempt.Elapsed < (2 * options.Timeout ?? PatienceTimeouts * timeout) + forSize;

        // During an outage, the waits of a pipeline must not add up.
        bool waits = hasTime && !attempt.IsAbandoned && !(attempt.SinceOutage < timeout);
        TimeSpan withoutMajority = attempt.Elapsed - (plan.MajorityLostAt ?? attempt.Elapsed);
        return attempt.Refusal switch
        {
            KvErrorCode.PreconditionFailed => hasTime ? NextAttempt.Same : NextAttempt.NoneForConflicts,
            // Another member of its group, or a deferred write, may have caused the refusal.
            _ when plan.MayShare => NextAttempt.Alone,
            KvErrorCode.UpdateFailed when !plan.IsRepeated || (attempt.AsksForPieces && !plan.UsesPieces) => NextAttempt.Alone,
            KvErrorCode.ObjectTooLarge => NextAttempt.WithLargerReplies,
            KvErrorCode.NotEnoughReplicas or KvErrorCode.NotReady => waits && withoutMajority < MajorityPatienceTimeouts * timeout
                ? NextAttempt.WhenMajorityReturns
                : NextAttempt.NoneInOutage,
            KvErrorCode.QuorumNotReached => waits ? NextAttempt.AfterPause : NextAttempt.NoneInOutage,
            _ => NextAttempt.None,
        };
    }

    /// <summary>For a command on one key. A register has tried all its owners already.</summary>
    public static bool RepeatsCommand(KvError error, int tries, string bucket, RequestOptions options) =>
        error is { Code: KvErrorCode.QuorumNotReached, Outcome: KvOutcome.NotAttempted }
        && options.Timeout is null && tries < CommandTriesMax && !StrongNames.IsStrong(bucket);

    /// <summary>For a request on several registers. Its client repeats it by itself, so the node waits for no majority.</summary>
    public static NextAttempt OfRegisters(in AttemptPlan plan, KvError error, bool hasTime) => error switch
    {
        { Code: KvErrorCode.PreconditionFailed } => hasTime ? NextAttempt.Same : NextAttempt.NoneForConflicts,
        // The refusal may be due to another member of its group, or to an old copy at a proposer.
        { Outcome: KvOutcome.NotAttempted } when (plan.MayShare || plan is { IsRepeated: false, IsOptimistic: false })
            && (hasTime || !error.Retryable) => NextAttempt.Alone,
        _ => NextAttempt.None,
    };
}
