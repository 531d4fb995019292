namespace AkkaKv.Api;

/// <summary>An attempt of a transaction that has had no effect.</summary>
/// <param name="Refusal">The code of its error.</param>
/// <param name="Elapsed">The time since the first attempt began.</param>
internal readonly record struct RefusedAttempt(KvErrorCode Refusal, TimeSpan Elapsed)
{
    /// <summary>A command was too long for one step.</summary>
    public bool AsksForPieces { get; init; }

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
}
