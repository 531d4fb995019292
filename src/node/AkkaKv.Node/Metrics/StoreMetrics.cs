namespace AkkaKv.Node.Metrics;

/// <summary>The names and descriptions of the store's figures, as in docs/reference/metrics.md.</summary>
internal static class StoreMetrics
{
    /// <summary>Current values of the store.</summary>
    public static IReadOnlyList<MetricText> Facts { get; } =
    [
        new("keys", "store_keys", "Keys in the store: those of users, dead ones and internal ones."),
        new("userKeys", "store_user_keys", "Keys of users that have a value."),
        new("deadKeys", "store_dead_keys", "Deleted and expired keys that are not reaped yet."),
        new("internalKeys", "store_internal_keys", "Records of the cluster itself, such as terms, leases and decisions."),
        new("liveBytes", "store_live_bytes", "Bytes of the current records of all keys."),
        new("evictableBytes", "store_evictable_bytes", "The part of these bytes that is in buckets that evict."),
        new("hintKeys", "store_hint_keys", "Hints in the store."),
        new("hintLiveBytes", "store_hint_live_bytes", "Bytes of the current records of all hints."),
        new("backlogKeys", "store_backlog_keys", "Dead keys and hints that wait on the disk, without an entry in memory."),
        new("backlogBytes", "store_backlog_bytes", "Disk space of the backlog."),
        new("backlogBytesPerSecond", "store_backlog_growth", "Bytes a second by which the backlog has grown in the last minutes."),
        new("isBacklogFailing", "store_backlog_failing", "1 while the backlog cannot be written, else 0."),
        new("indexBytes", "store_index_bytes", "Memory of the index."),
        new("memoryBytes", "store_memory_bytes", "Memory of the store that counts against its limit."),
        new("memoryBytesMax", "store_memory_limit_bytes", "The limit of the store's memory."),
        new("isMemoryLow", "store_memory_low", "1 while the store's memory is full or nearly so, else 0."),
        new("isMemoryFull", "store_memory_full", "1 while the node refuses writes that need more memory, else 0."),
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
        new("backupAgeSeconds", "backup_age_seconds", "Time since the last verified backup with this node began."),
        new("backupLagSeconds", "backup_lag_seconds", "Time since the last instant of a continuous backup with this node."),
        new("encryptionOlderKeys", "store_encryption_older_keys", "Older keys that the log still needs; plain values count as one."),
        new("encryptionBytesLeft", "store_encryption_bytes_left", "Bytes of the files that the key rotation has yet to rewrite."),
        new("isEncryptionFailing", "store_encryption_failing", "1 while the encryption keys cannot be read or changed, else 0."),
    ];

    /// <summary>Events in the store since it was opened.</summary>
    public static IReadOnlyList<MetricText> Counters { get; } =
    [
        new("commits", "store_commits", "Groups of records that were written together."),
        new("slowCommits", "store_slow_commits", "Commits that took more than 50 ms."),
        new("syncs", "store_syncs", "Syncs of the disk."),
        new("scrubs", "store_scrubs", "Finished verifications of every record."),
        new("compactions", "store_compactions", "Files of the log that were replaced by one without superseded records."),
        new("compactionBytesCopied", "store_compaction_bytes_copied", "Bytes of live records that the compaction copied."),
        new("compactionBytesFreed", "store_compaction_bytes_freed", "Bytes of disk space that the compaction freed."),
    ];
}
