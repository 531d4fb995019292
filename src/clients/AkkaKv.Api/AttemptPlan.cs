namespace AkkaKv.Api;

/// <summary>The facts about a transaction that its parser knows.</summary>
internal readonly record struct TransactionTraits
{
    public bool OnlyReads { get; init; }

    /// <summary>It chooses each command from the replies so far.</summary>
    public bool IsScript { get; init; }

    /// <summary>It has a command that is too long for one step.</summary>
    public bool UsesPieces { get; init; }

    /// <summary>Its client was blocked, and already holds the key that has woken it.</summary>
    public bool IsWoken { get; init; }

    /// <summary>Its client has changed the quorums or the timeout. A group has only one of each.</summary>
    public bool HasOwnOptions { get; init; }

    /// <summary>Its request is too large to be sent to another node.</summary>
    public bool IsLarge { get; init; }

    /// <summary>It runs for the client of another node.</summary>
    public bool IsForwarded { get; init; }
}

/// <summary>The core's decision about the next attempt of a transaction. It is also all state between the attempts.</summary>
internal readonly record struct AttemptPlan
{
    /// <summary>The decision about the previous attempt, if there was one.</summary>
    public NextAttempt Next { get; init; }

    /// <summary>The attempts before it.</summary>
    public int Refusals { get; init; }

    /// <summary>The wait before it.</summary>
    public TimeSpan Pause { get; init; }

    /// <summary>It may share its commit with a group.</summary>
    public bool MayShare { get; init; }

    /// <summary>The primary of its first key may run it.</summary>
    public bool MayForward { get; init; }

    /// <summary>It only reads, holds no key, and fails if one changes.</summary>
    public bool IsOptimistic { get; init; }

    /// <summary>It goes through large collections in pieces.</summary>
    public bool UsesPieces { get; init; }

    /// <summary>The time since the first attempt at which one first lacked a majority; null for never.</summary>
    public TimeSpan? MajorityLostAt { get; init; }

    /// <summary>It reads a majority for each key at once.</summary>
    public bool IsRepeated => Refusals > 0 || UsesPieces;

    /// <summary>No attempt follows, for the reason in <see cref="Next"/>.</summary>
    public bool IsOver => Refusals > 0 && Next is NextAttempt.None or NextAttempt.NoneInOutage or NextAttempt.NoneForConflicts;
}
