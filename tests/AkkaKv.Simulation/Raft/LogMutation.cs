using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>Deliberate faults, made by changing what a member or a client sees. The default has none.</summary>
internal sealed record LogMutation
{
    public Func<StoredLog, StoredLog> Opens { get; init; } = static stored => stored;

    /// <summary>Gets the receiver, the rank of the sender, and the message.</summary>
    public Func<LogHost, int, RaftMessage, (int From, RaftMessage Message)> Receives { get; init; } =
        static (_, from, message) => (from, message);

    /// <summary>Gets the term of the start; null while the node lacks it.</summary>
    public Func<LogHost, ulong?, ulong?> StartsAt { get; init; } = static (_, term) => term;

    public Func<RequestVerdict, RequestVerdict> Judges { get; init; } = static verdict => verdict;

    /// <summary>Gets whether the reply's entry is stored, and whether its round is confirmed.</summary>
    public Func<LogHost, HeldReply, bool, bool, bool> Releases { get; init; } =
        static (_, _, isStored, isConfirmed) => isStored && isConfirmed;

    public Action<LogWorld, LogHost> AfterPass { get; init; } = static (_, _) => { };

    public bool SkipsSyncs { get; init; }

    public bool SkipsCopies { get; init; }

    public bool ReadsPastSeal { get; init; }

    public bool ForgetsIdleRequests { get; init; }

    public bool RepeatsWithoutRound { get; init; }

    public bool RunsOldRequests { get; init; }

    public bool TakesOldReplies { get; init; }

    public bool TrustsAnyWitness { get; init; }
}
