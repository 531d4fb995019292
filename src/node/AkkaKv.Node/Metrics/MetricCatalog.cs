namespace AkkaKv.Node.Metrics;

/// <summary>A counter or a gauge and its meaning.</summary>
/// <param name="Source">Its name in the node's report.</param>
/// <param name="Name">Its name as a metric, after "akkakv.".</param>
/// <param name="Meaning">Its description.</param>
internal sealed record MetricText(string Source, string Name, string Meaning);

/// <summary>The names and descriptions of the node's counters, as in docs/reference/metrics.md.</summary>
internal static class MetricCatalog
{
    /// <summary>Events outside of the actors since the node started.</summary>
    public static IReadOnlyList<MetricText> HostCounters { get; } =
    [
        Counter("messages_dropped", "Messages to and from peers that were dropped for their size, their number or their content."),
    ];

    /// <summary>Events that the actors have counted since the node started.</summary>
    public static IReadOnlyList<MetricText> Counters { get; } =
    [
        Counter("read_repairs", "Replicas that received a newer object because a read found theirs older."),
        Counter("quorum_failures", "Reads and writes that did not reach their quorum in time."),
        Counter("shortages", "Requests refused because too few replicas were reachable."),
        Counter("shed_requests", "Requests refused at once because a limit of requests in flight was reached."),
        Counter("speculative_reads", "Requests to further replicas and fallbacks because another replica was late."),
        Counter("speculative_hints", "Hints stored because an owner was late, although it was not known to be down."),
        Counter("conflicting_writes", "Writes that left concurrent values beside their own."),
        Counter("siblings_discarded", "Values replaced by a last-write-wins write whose client had not read them."),
        Counter("hints_stored", "Hints made durable on this node."),
        Counter("hints_delivered", "Hints that their target node has acknowledged."),
        Counter("hints_dropped", "Hints refused because the limit of bytes was reached."),
        Counter("hints_expired", "Hints deleted because of their age."),
        Counter("gossip_sent", "Gossip messages sent."),
        Counter("exchanges_done", "Completed comparisons of a partition with a peer."),
        Counter("exchanges_failed", "Failed comparisons. They are retried."),
        Counter("exchange_keys_moved", "Objects that anti-entropy moved, in either direction."),
        Counter("exchange_bytes_moved", "Bytes of those objects."),
        Counter("tombstones_reaped", "Deleted and expired keys whose tombstones were removed."),
        Counter("keys_expired", "Keys whose expired values this node has freed."),
        Counter("keys_evicted", "Keys that this node has deleted to keep a cache within its size or its space."),
        Counter("page_fetches", "Times that a replica has caught up on a large collection."),
        Counter("page_bytes_sent", "Bytes of large collections sent to replicas that catch up."),
        Counter("transfer_keys", "Objects fetched because this node becomes their owner."),
        Counter("transfer_bytes", "Bytes of those objects."),
        Counter("transfer_batches", "Batches of fetched objects."),
        Counter("keys_cleared", "Keys removed because this node no longer owns them."),
        Counter("ids_issued", "Unique ids issued: Snowflake ids, tickets and increments."),
        Counter("ids_refused", "Refused requests for ids."),
        Counter("worker_numbers_exchanged", "Worker numbers replaced because a wrong clock had moved their last id far into the future."),
        Counter("damaged_records_found", "Damaged records that this node found on its disk."),
        Counter("damaged_records_healed", "Damaged records that were replaced with the objects of other owners."),
        Counter("terms_won", "Times that this node has become the leader of a log."),
        Counter("unordered_writes", "Writes that asked for an order, and were made without one."),
        Counter("transactions_committed", "Transactions that this node has committed."),
        Counter("transactions_aborted", "Attempts of transactions that ended without an effect; most are repeated."),
        Counter("intents_settled", "Attempts to finish a transaction on a key without its coordinator."),
    ];

    private static MetricText Counter(string name, string meaning) => new(name, name, meaning);
}
