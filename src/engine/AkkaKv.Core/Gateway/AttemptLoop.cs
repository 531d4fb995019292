using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides the attempts of one transaction: their node, their pauses, and the final error. See ADR 102.</summary>
/// <remarks>
/// While <see cref="Error"/> is null, a host waits for <see cref="Pause"/>, runs <see cref="Next"/>, and reports if that fails.
/// Programs for Redis expect a slow reply, but no error. So the loop repeats what has certainly had no effect.
/// </remarks>
internal sealed class AttemptLoop
{
    // Later attempts run at the origin, where they take at once all keys that the earlier ones have used.
    private const int ForwardsMax = 3;

    // Both in timeouts of a request.
    private const int PatienceTimeouts = 10;
    private const int MajorityPatienceTimeouts = 2;

    // The attempts of a large transaction take seconds, so it has one more timeout for so many of its keys.
    private const int KeysPerTimeout = 5000;

    private static readonly TimeSpan OutagePause = TimeSpan.FromMilliseconds(50);

    private readonly TransactionTraits _traits;
    private readonly TimeSpan _timeout;
    private int _failures;

    // The elapsed time at which an attempt first lacked a majority; null for never.
    private TimeSpan? _majorityLostAt;

    /// <param name="options">The settings that the client chooses.</param>
    /// <param name="timeout">The node's default for a request.</param>
    public AttemptLoop(TransactionTraits traits, AttemptOptions options, TimeSpan timeout)
    {
        // Commands on one key are a single task for its leader, so they need no program.
        bool mayShare = traits is { OnlyReads: false, IsWoken: false, HasOwnOptions: false, IsLarge: false } && !options.UsesPieces
            && options.Keys.Length > (options.IsInteractive || traits.HasRounds ? 0 : 1) && MayShare(options.Keys, traits);
        (_traits, _timeout) = (traits, timeout);
        Error = options.Origin is null || mayShare ? null : TransactionErrors.MustRunAlone;
        Next = options with
        {
            MayShare = mayShare,
            MayForward = mayShare && options.Origin is null,
            IsRepeated = options.IsRepeated || options.UsesPieces,
        };
    }

    public AttemptOptions Next { get; private set; }

    /// <summary>The wait before <see cref="Next"/>.</summary>
    public TimeSpan Pause { get; private set; }

    /// <summary>The error for the client; null while another attempt follows.</summary>
    public KvError? Error { get; private set; }

    /// <summary>The loop has ended its wait for a leader or a majority. See <see cref="FailedAttempt.SinceOutage"/>.</summary>
    public bool EndedInOutage { get; private set; }

    /// <param name="elapsed">The time since the first attempt began.</param>
    public void OnFailure(FailedAttempt failed, TimeSpan elapsed)
    {
        Invariant.Require(Error is null, "no attempt follows the final error", Error);
        (KvError error, EntryKey[] keys) = (failed.Error, [.. Next.Keys.Union(failed.Used)]);
        (bool isConflict, bool hasTime) = (error.Code == KvErrorCode.PreconditionFailed, elapsed < PatienceFor(keys.Length));
        long replyBytesMax = Next.ReplyBytesMax;
        Pause = TimeSpan.Zero;

        // The origin of a forwarded program decides about its further attempts.
        if (error.Outcome == KvOutcome.Indeterminate || Next.Origin is not null)
            Error = error;
        else if (isConflict)
            Error = hasTime ? null : TransactionErrors.Contended();
        else if (MaySucceedAlone(error))
            Error = _traits.ClientRepeats && error.Retryable && !hasTime ? error : null;
        else if (error.Code == KvErrorCode.ObjectTooLarge && replyBytesMax < _traits.EnlargedReplyBytesMax)
            replyBytesMax = Math.Min(4 * replyBytesMax, _traits.EnlargedReplyBytesMax);
        else if (error.Code is KvErrorCode.NotEnoughReplicas or KvErrorCode.NotReady or KvErrorCode.QuorumNotReached)
            OnOutage(failed, elapsed, hasTime);
        else
            Error = error;

        _failures++;
        bool mayShare = Next.MayShare && isConflict && MayShare(keys, _traits);
        Next = Next with
        {
            Keys = keys,
            MayShare = mayShare,
            MayForward = mayShare && (_failures < ForwardsMax || _traits.IsOnRegisters),
            IsRepeated = true,
            UsesPieces = Next.UsesPieces || error.Cause == KvErrorCause.NeedsPieces,
            ReplyBytesMax = replyBytesMax,
        };
    }

    // A larger transaction would keep the event loop of its leader. One on a single register is one task anyway.
    private static bool MayShare(EntryKey[] keys, TransactionTraits traits)
    {
        (bool hasStrong, bool spansObjects) = (false, false);
        foreach (EntryKey key in keys)
        {
            hasStrong |= StrongNames.IsStrong(key.Bucket);
            spansObjects = spansObjects || !StrongNames.ShareObject(key, keys[0]);
        }

        return keys.Length <= TransactionLimits.SharedKeysMax && (!hasStrong || spansObjects || traits.HasRounds);
    }

    private TimeSpan PatienceFor(int keys) => _traits.ClientRepeats
        ? Next.Options.Timeout ?? _timeout
        : (2 * Next.Options.Timeout ?? PatienceTimeouts * _timeout) + (_timeout * (keys / KeysPerTimeout));

    private bool MaySucceedAlone(KvError error) => Next switch
    {
        // Another part of it, or a deferred write, may have caused the refusal.
        { MayShare: true } => true,
        _ when _traits.IsOnRegisters => !Next.IsRepeated && !_traits.OnlyReads,
        _ => error.Code == KvErrorCode.UpdateFailed && (!Next.IsRepeated || (error.Cause == KvErrorCause.NeedsPieces && !Next.UsesPieces)),
    };

    private void OnOutage(FailedAttempt failed, TimeSpan elapsed, bool hasTime)
    {
        // The waits of a pipeline must not add up.
        bool waits = hasTime && !_traits.ClientRepeats && !failed.IsAbandoned && !(failed.SinceOutage < _timeout);
        if (failed.Error.Code != KvErrorCode.QuorumNotReached)
            waits &= elapsed - (_majorityLostAt ??= elapsed) < MajorityPatienceTimeouts * _timeout;
        (Pause, Error, EndedInOutage) = (OutagePause, waits ? null : failed.Error, !waits);
    }
}
