namespace AkkaKv.Core.Kernel;

/// <summary>
/// Events that actors count, for operators to see as rates. A host sums them per node; see
/// <see cref="IActorContext.Count"/>. Metrics are named after them.
/// </summary>
public enum Counter : byte
{
    /// <summary>A read found a replica behind and sent it a merge.</summary>
    ReadRepairs = 0,

    /// <summary>A read or write did not gather its quorum in time.</summary>
    QuorumFailures,

    /// <summary>A request was refused because too few replicas were reachable.</summary>
    Shortages,

    /// <summary>A request was refused at once because too many were in flight.</summary>
    ShedRequests,

    /// <summary>A replica or fallback was asked because another was late.</summary>
    SpeculativeReads,

    /// <summary>A hint was sent because an owner was late, not because it was known to be down.</summary>
    SpeculativeHints,

    /// <summary>Values that a last-write-wins write replaced although its writer had not read them.</summary>
    SiblingsDiscarded,

    /// <summary>Hints made durable.</summary>
    HintsStored,

    /// <summary>Hints that their target has acknowledged.</summary>
    HintsDelivered,

    /// <summary>Hints refused because the byte limit was reached.</summary>
    HintsDropped,

    /// <summary>Hints dropped because they expired.</summary>
    HintsExpired,

    /// <summary>Gossip messages sent.</summary>
    GossipSent,

    /// <summary>Comparisons of a partition with a peer that completed.</summary>
    ExchangesDone,

    /// <summary>Comparisons that were abandoned.</summary>
    ExchangesFailed,

    /// <summary>Objects that anti-entropy moved.</summary>
    ExchangeKeysMoved,

    /// <summary>Bytes of those objects.</summary>
    ExchangeBytesMoved,

    /// <summary>Deleted or expired keys removed permanently.</summary>
    TombstonesReaped,

    /// <summary>Writes that left concurrent values beside their own.</summary>
    ConflictingWrites,

    /// <summary>Objects fetched because this node becomes their owner.</summary>
    TransferKeys,

    /// <summary>Bytes of the objects fetched.</summary>
    TransferBytes,

    /// <summary>Batches of objects fetched.</summary>
    TransferBatches,

    /// <summary>Keys removed because this node no longer owns them.</summary>
    KeysCleared,

    /// <summary>Unique ids issued: Snowflake ids, tickets and increments.</summary>
    IdsIssued,

    /// <summary>Requests for ids that were refused: the clock is behind, no worker number is leased, or the disk is slow.</summary>
    IdsRefused,

    /// <summary>Records that a replica found damaged on its disk.</summary>
    DamagedRecordsFound,

    /// <summary>Those of them that were replaced by what the other owners hold, or could be read again.</summary>
    DamagedRecordsHealed,

    /// <summary>Worker numbers exchanged for another one, because a wrong clock had pushed their mark far ahead.</summary>
    WorkerNumbersExchanged,

    /// <summary>Times that this node has become the leader of a log.</summary>
    TermsWon,

    /// <summary>Writes that asked for an order, and were made without one because no majority could give it.</summary>
    UnorderedWrites,

    /// <summary>Transactions that this node has committed.</summary>
    TransactionsCommitted,

    /// <summary>Attempts of transactions that ended without an effect; most are repeated.</summary>
    TransactionsAborted,

    /// <summary>Attempts to finish a transaction without its coordinator.</summary>
    IntentsSettled,

    /// <summary>Objects whose expired values this node has freed.</summary>
    KeysExpired,

    /// <summary>Keys removed because the memory store needed their space.</summary>
    KeysEvicted,

    /// <summary>Times that a replica has lacked the base of a change of a paged value, and has asked other nodes.</summary>
    PageFetches,

    /// <summary>Bytes of entries and digests sent to such replicas.</summary>
    PageBytesSent,
}
