namespace AkkaKv.Node.Settings;

/// <summary>The settings of failure detection, hints, anti-entropy and tombstones.</summary>
internal static class UpkeepSettings
{
    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Gossip:IntervalMillis", "1000", SettingRule.Whole(100, 10_000),
            "The time between two heartbeats; a shorter one detects a silent member sooner. The same on every member."),
        new("Gossip:PhiThreshold", "8", SettingRule.Number(1, 100),
            "The suspicion level at which a silent member is unreachable: 8 means a probability of 10⁻⁸ that it is alive. Lower "
                + "values detect deaths sooner and err more often."),
        new("Gossip:AcceptablePauseMillis", "3000", SettingRule.Whole(0, 300_000),
            "How much longer than usual a member may be silent without being suspected; raise it where machines stall."),
        new("Hints:BytesMax", "1073741824", SettingRule.Whole(1 << 20, 1L << 40),
            "Bytes of all hints on this node, divided evenly among the partitions; beyond it hints are refused and anti-entropy "
                + "repairs the replicas. With hints in a database, the default is at most a sixteenth of the memory."),
        new("Hints:LifetimeSeconds", "0", SettingRule.Whole(0, 2_592_000),
            "The longest time that a hint waits for its target, less than a day or than a Tombstones:GraceSeconds that is set; "
            + "0 means until it is delivered."),
        new("Hints:SpreadMillis", "10000", SettingRule.Whole(1, 600_000),
            "Each partition begins to deliver its hints at a random time up to this. With less, a returning node catches up sooner, "
                + "under a higher load."),
        new("AntiEntropy:IntervalSeconds", "600", SettingRule.Whole(1, 2_592_000),
            "The time in which each partition is compared about once with each of its other owners."),
        new("AntiEntropy:Window", null, SettingRule.Window,
            "The part of each day, in UTC, for scheduled comparisons; always when unset. A repair on command ignores it."),
        new("Tombstones:GraceSeconds", "300", SettingRule.Whole(1, 31_536_000),
            "How long a key must be dead on all members before it is removed; at least 300."),
        new("Tombstones:LowSpaceGraceSeconds", "300", SettingRule.Whole(1, 2_592_000),
            "The grace, if it is shorter, while a node's memory or disk is nearly full."),
        new("Tombstones:SweepIntervalSeconds", "60", SettingRule.Whole(1, 2_592_000),
            "The time between two searches of a partition for dead keys. With a longer grace the default is a fifth of it, up to an hour."),
        new("Tombstones:AllowShortGrace", "false", SettingRule.OneOf("true", "false"),
            "Permits a grace below 300 s, for experiments: a late message may then restore a deleted key."),
    ];
}
