namespace AkkaKv.Node.Settings;

/// <summary>The settings of the store on disk.</summary>
internal static class DiskSettings
{
    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Store:Kind", "log", SettingRule.OneOf("log", "memory"), "log stores values on disk; memory loses them when the process ends."),
        new("Store:Durability", "always", SettingRule.OneOf("always", "interval", "none"),
            "always: a write is synced before it is acknowledged. With interval and none a power failure loses the last writes."),
        new("Store:SyncIntervalMillis", "100", SettingRule.Whole(1, 60_000), "How often durability interval syncs."),
        new("Store:SegmentBytes", "67108864", SettingRule.Whole(1 << 20, 1 << 30),
            "Bytes of one file of the log; at least twice Limits:ValueBytesMax."),
        new("Store:BytesMax", "0", SettingRule.Whole(0, 1L << 50),
            "The disk space that the node may use, where others use the same disk; at least eight times Store:SegmentBytes. 0 means "
                + "all of it."),
        new("Store:MemoryBytesMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1 << 20, 1L << 50),
            "The memory for keys, and with Store:Kind memory for values. Deleted keys may take a quarter more."),
        new("Store:Eviction", "none", SettingRule.OneOf("none", "lru"),
            "With lru, all ordinary buckets evict at that limit, and not only those with a size. It needs Store:Kind memory."),
        new("Store:Compaction", "true", SettingRule.OneOf("true", "false"),
            "false lets the log grow until the disk is nearly full. Use it to measure what the compaction costs."),
        new("Store:ScrubIntervalHours", "168", SettingRule.Whole(1, 8760),
            "How often the node verifies every record on its disk. The first scrub begins an hour after the start."),
        new("Store:PurgeIntervalHours", "72", SettingRule.Whole(0, 8760),
            "How often the node removes the bytes of deleted values from its files. With 0 it does so only on command."),
        new("Store:RepairDamaged", "false", SettingRule.OneOf("true", "false"),
            "If the log is too damaged to open, set it aside and refill the node from the other members, once all of them are ready."),
        new("Store:EncryptionKeyFile", null, SettingRule.Text,
            "Encrypts values on disk with the keys of this file, which akkakv store key creates. Changes of the file need no restart."),
    ];
}
