namespace AkkaKv.Simulation.World;

/// <summary>What a run counts for the report of a sweep, and for the tests that its workloads have done something.</summary>
public enum RunCount
{
    Operations,
    Succeeded,
    NotAttempted,
    Indeterminate,

    /// <summary>Pairs of reads that returned the new, then the old value, which is permitted.</summary>
    NewThenOld,

    /// <summary>Reads that missed what their session had written or read before, where quorums need not overlap.</summary>
    SessionMisses,
    LostDisks,
    ConfirmedOrders,

    /// <summary>Finished changes of members, aborted ones included.</summary>
    Changes,
    LivingDead,
    Compactions,
    RetiredEncryptionKeys,
    Emptyings,
    WritesKeptAfterEmptying,
    WatchedWrites,
    WatchLosses,
    HistoryEvents,
    HistoryLosses,
    StrongResults,
    OrderedResults,
    TransactionResults,
    StockOrders,
}

/// <summary>The counts of one run, or the sums of many.</summary>
public sealed class RunCounts
{
    private readonly long[] _counts = new long[Enum.GetValues<RunCount>().Length];

    public long this[RunCount count] => _counts[(int)count];

    internal void Add(RunCount count, long amount = 1) => _counts[(int)count] += amount;
}
