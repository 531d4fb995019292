namespace AkkaKv.Api;

/// <summary>The facts about a transaction that decide its attempts.</summary>
internal readonly record struct TransactionTraits
{
    public bool OnlyReads { get; init; }

    /// <summary>Its client was blocked, and already holds the key that has woken it.</summary>
    public bool IsWoken { get; init; }

    /// <summary>Its client has changed the quorums or the timeout. It then runs on its own node.</summary>
    public bool HasOwnOptions { get; init; }

    /// <summary>Its request is too large to be sent to another node.</summary>
    public bool IsLarge { get; init; }

    /// <summary>It chooses commands from replies, so it runs at its leader, also if it has only one object.</summary>
    public bool HasRounds { get; init; }

    /// <summary>Its client repeats a retryable error by itself. So it has one timeout, and waits for no majority.</summary>
    public bool ClientRepeats { get; init; }

    /// <summary>It is a request on registers. Its keys never change.</summary>
    public bool IsOnRegisters { get; init; }

    /// <summary>Later attempts may raise <see cref="AttemptOptions.ReplyBytesMax"/> up to this size.</summary>
    public long EnlargedReplyBytesMax { get; init; }
}

/// <summary>The settings of one attempt of a transaction.</summary>
/// <param name="Options">The quorums and the timeout of its client.</param>
/// <param name="BeganAt">The cluster's time at the first attempt. The older of two transactions goes first.</param>
internal sealed record AttemptOptions(RequestOptions Options, DateTimeOffset BeganAt)
{
    /// <summary>A transaction with a larger program or result runs on its client's node, which has reserved memory for it.</summary>
    public const int ProgramBytesMax = 256 << 10;

    /// <summary>An earlier attempt has failed.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>It goes through large collections in pieces.</summary>
    public bool UsesPieces { get; init; }

    /// <summary>Larger replies to one call give <see cref="KvErrorCode.ObjectTooLarge"/>.</summary>
    public long ReplyBytesMax { get; init; } = 1 << 20;

    /// <summary>The distinct keys that it will probably use. The leader of the first one runs its <see cref="Program"/>.</summary>
    public EntryKey[] Keys { get; init; } = [];

    /// <summary>It chooses each command from the replies so far.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>It may share its commit and defer its writes, so it must run again alone after a refusal.</summary>
    public bool MayShare { get; init; }

    /// <summary>The leader of its first key may run it, so it gets a <see cref="Program"/> if it has one.</summary>
    public bool MayForward { get; init; }

    /// <summary>What the facade of another node needs to run it; empty when it must run here.</summary>
    public ReadOnlyMemory<byte> Program { get; init; }

    /// <summary>The node's handle of a forwarded program; null for a client of this node.</summary>
    public object? Origin { get; init; }
}
