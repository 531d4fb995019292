namespace AkkaKv.Node.Metrics;

/// <summary>A counter or a gauge and its meaning.</summary>
/// <param name="Source">Its name in the node's report.</param>
/// <param name="Name">Its name as a metric, after "akkakv.".</param>
/// <param name="Meaning">Its description.</param>
internal sealed record MetricText(string Source, string Name, string Meaning);

/// <summary>The names and descriptions of the node's counters and of the figures of its store, as in docs/operations.md.</summary>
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
        Counter("transfer_keys", "Objects fetched because this node becomes their owner."),
        Counter("transfer_bytes", "Bytes of those objects."),
        Counter("transfer_batches", "Batches of fetched objects."),
        Counter("keys_cleared", "Keys removed because this node no longer owns them."),
        Counter("ids_issued", "Unique ids issued: Snowflake ids, tickets and increments."),
        Counter("ids_refused", "Refused requests for ids."),
        Counter("worker_numbers_exchanged", "Worker numbers replaced because a wrong clock had moved their last id far into the future."),
        Counter("damaged_records_found", "Damaged records that this node found on its disk."),
        Counter("damaged_records_healed", "Damaged records that were replaced with the objects of other owners."),
        Counter("strong_prepares", "Rounds that this node has begun for strong keys."),
        Counter("strong_accepts", "Values that this node has proposed for strong keys."),
    ];

    /// <summary>Current values of the store.</summary>
    public static IReadOnlyList<MetricText> StoreFacts { get; } =
    [
        new("keys", "store_keys", "Keys in the store, including tombstones."),
        new("liveBytes", "store_live_bytes", "Bytes of the current records of all keys."),
        new("hintKeys", "store_hint_keys", "Hints in the store."),
        new("hintLiveBytes", "store_hint_live_bytes", "Bytes of the current records of all hints."),
        new("indexBytes", "store_index_bytes", "Memory of the index."),
        new("segments", "store_segments", "Files of the log."),
        new("logBytes", "store_log_bytes", "Bytes of the log, superseded records included until they are compacted."),
        new("freeBytes", "store_free_bytes", "Bytes by which the files of the store can grow."),
        new("damagedFiles", "store_damaged_files", "Files of the log with damage that are not replaced yet."),
        new("isFull", "store_full", "1 while the node refuses writes that need disk space, else 0."),
        new("isCompacting", "store_compacting", "1 while the node compacts, indexes or verifies files of its log, else 0."),
        new("compactionPercent", "store_compaction_percent", "How far that work is with its current files."),
        new("compactionWait", "store_compaction_wait",
            "Why it waits: 0 it does not, 1 little garbage, 2 slow commits, 3 a backup, 4 damage, 5 turned off, 6 a failure."),
        new("isCompactionFailing", "store_compaction_failing", "1 from a failed compaction until one succeeds, else 0."),
        new("encryptionOlderKeys", "store_encryption_older_keys", "Older keys that the log still needs; plain values count as one."),
        new("encryptionBytesLeft", "store_encryption_bytes_left", "Bytes of the files that the key rotation has yet to rewrite."),
        new("isEncryptionFailing", "store_encryption_failing", "1 while the encryption keys cannot be read or changed, else 0."),
    ];

    /// <summary>Events in the store since it was opened.</summary>
    public static IReadOnlyList<MetricText> StoreCounters { get; } =
    [
        new("commits", "store_commits", "Groups of records that were written together."),
        new("slowCommits", "store_slow_commits", "Commits whose write and sync took more than 50 ms."),
        new("syncs", "store_syncs", "Syncs of the disk."),
        new("scrubs", "store_scrubs", "Finished verifications of every record."),
        new("compactions", "store_compactions", "Files of the log that were replaced by one without superseded records."),
        new("compactionBytesCopied", "store_compaction_bytes_copied", "Bytes of live records that the compaction copied."),
        new("compactionBytesFreed", "store_compaction_bytes_freed", "Bytes of disk space that the compaction freed."),
    ];

    private static MetricText Counter(string name, string meaning) => new(name, name, meaning);
}
