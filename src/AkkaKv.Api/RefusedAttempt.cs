namespace AkkaKv.Api;

/// <summary>An attempt of a transaction that has had no effect.</summary>
/// <param name="Refusal">The code of its error.</param>
/// <param name="Elapsed">The time since the first attempt began.</param>
internal readonly record struct RefusedAttempt(KvErrorCode Refusal, TimeSpan Elapsed)
{
    /// <summary>It could share its commit, so another member of its group or a deferred write may have caused the refusal.</summary>
    public bool WasGrouped { get; init; }

    public bool WasOrdered { get; init; }

    public bool WasRepeated { get; init; }

    /// <summary>The time since the first <see cref="NextAttempt.WhenMajorityReturns"/>.</summary>
    public TimeSpan WithoutMajority { get; init; }

    /// <summary>The time since its client last got <see cref="NextAttempt.NoneInOutage"/>; null for never.</summary>
    public TimeSpan? SinceOutage { get; init; }

    /// <summary>Its client has left, or its node stops.</summary>
    public bool IsAbandoned { get; init; }
}

/// <summary>The core's decision about a <see cref="RefusedAttempt"/>.</summary>
internal enum NextAttempt : byte
{
    /// <summary>The client gets the refusal.</summary>
    None,
    NoneInOutage,
    NoneForConflicts,

    /// <summary>At once. Only this one may share its commit again.</summary>
    Same,
    Alone,
    WithLargerReplies,
    AfterPause,
    WhenMajorityReturns,

    /// <summary>At once, without primaries: the user prefers a result to atomicity.</summary>
    Unordered,
}
