using System.Globalization;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of unique ids: definitions, conversion and checks.</summary>
internal static class IdSettings
{
    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Ids:Worker", null, SettingRule.Whole(0, (1 << 20) - 1),
            "This node's worker number (datacenter and machine as one), assigned manually and permanently: no two nodes may have "
                + "the same. When unset, the cluster leases a number to the node."),
        new("Ids:LeaseMinutes", "1440", SettingRule.Whole(1, 43_200),
            "The duration of a worker-number lease, renewed at half of it; a number is unused for this long after its holder is "
                + "gone. The same on every node."),
        new("Ids:ClientLeaseSeconds", "60", SettingRule.Whole(1, 86_400),
            "The duration of a client's worker-number lease, renewed after a quarter; a crashed client blocks its number for this "
                + "long. The same on every node."),
        new("Ids:EpochMillis", "1767225600000", SettingRule.Whole(0, 7_258_118_400_000),
            "The time of a Snowflake id counts from here, in milliseconds since 1970; fixed for the cluster's life. The default is "
                + "2026-01-01."),
        new("Ids:TimeBits", "41", SettingRule.Whole(32, 62),
            "Bits of milliseconds: 41 are 69.7 years. With the three below they sum to 63; fixed for the cluster's life."),
        new("Ids:DatacenterBits", "5", SettingRule.Whole(0, 20), "Bits of the datacenter."),
        new("Ids:MachineBits", "5", SettingRule.Whole(0, 20), "Bits of the machine."),
        new("Ids:SequenceBits", "12", SettingRule.Whole(1, 22),
            "Bits of the sequence within a millisecond: 12 are 4,096,000 ids a second from each node."),
        new("Ids:SequenceStart", "0", SettingRule.Whole(0, (1 << 22) - 1),
            "The first sequence number of each millisecond; lower ones are not used."),
        new("Ids:RollbackWaitMillis", "50", SettingRule.Whole(0, 10_000),
            "The node waits when the clock went back by at most this; a larger step is an error until the clock has caught up."),
        new("Ids:MarkAheadMillis", "3000", SettingRule.Whole(10, 600_000),
            "How far the durable mark is ahead of the clock; a node that restarts immediately issues no Snowflake ids for this long."),
        new("Ids:TicketPrimary", null, SettingRule.Name, "The node that issues tickets; the same on every node."),
        new("Ids:TicketStandby", null, SettingRule.Name,
            "A second one: then the first issues odd and this one even numbers; the same on every node."),
        new("Ids:TicketsFrom", "1", SettingRule.Whole(1, 1L << 62), "The first ticket."),
        new("Ids:IncrementNodes", "0", SettingRule.Whole(0, 65_536),
            "n of the multi-master increment: the number of nodes that share the numbers, the same on every node; 0 disables it."),
        new("Ids:IncrementIndex", "0", SettingRule.Whole(0, 65_535), "The index of this node among the n, from 0; different on each."),
        new("Ids:IncrementFrom", "1", SettingRule.Whole(1, 1L << 62), "The first number of the increment."),
    ];

    private static readonly string[] TicketSettings = ["Ids:TicketPrimary", "Ids:TicketStandby"];

    /// <summary>Makes the options from settings whose single values are valid.</summary>
    public static IdOptions Of(IReadOnlyDictionary<string, SettingValue> values) => values.Bind<IdOptions>("Ids") with
    {
        Layout = values.Bind<SnowflakeLayout>("Ids") with { EpochUnixMillis = values.Get<long>("Ids:EpochMillis") },
        Lease = TimeSpan.FromMinutes(values.Get<int>("Ids:LeaseMinutes")),
        ClientLeaseMillis = values.Get<int>("Ids:ClientLeaseSeconds") * 1000,
        RollbackWaitMillisMax = values.Get<int>("Ids:RollbackWaitMillis"),
        TicketNodes = [.. TicketSettings.Where(values.ContainsKey).Select(name => new NodeId(values[name].Text))],
    };

    /// <summary>Problems of settings that contradict each other.</summary>
    public static IEnumerable<string> Faults(IdOptions ids, IReadOnlyDictionary<string, SettingValue> values)
    {
        foreach (string fault in ids.Layout.Faults())
            yield return "Ids: " + fault;
        if (ids.Worker > ids.Layout.WorkerMax)
            yield return $"Ids:Worker must be at most {ids.Layout.WorkerMax}, the largest of Ids:DatacenterBits and "
                + $"Ids:MachineBits together; found {ids.Worker}. Choose a smaller unused number.";
        if (ids.SequenceStart > ids.Layout.SequenceMax)
            yield return $"Ids:SequenceStart must be at most {ids.Layout.SequenceMax}, the largest of Ids:SequenceBits; found "
                + $"{ids.SequenceStart}. Lower it.";
        if (ids.IncrementNodes > 0 && ids.IncrementIndex >= ids.IncrementNodes)
            yield return $"Ids:IncrementIndex must be less than Ids:IncrementNodes; found {ids.IncrementIndex} and "
                + $"{ids.IncrementNodes}. Number the nodes from 0.";
        if (values.ContainsKey("Ids:TicketStandby") && !values.ContainsKey("Ids:TicketPrimary"))
            yield return $"Ids:TicketStandby needs an Ids:TicketPrimary; found {ids.TicketNodes[0]} without one. Set both.";
        if (ids.TicketNodes.Count == 2 && ids.TicketNodes[0] == ids.TicketNodes[1])
            yield return $"Ids:TicketPrimary and Ids:TicketStandby must be two nodes; found {ids.TicketNodes[0]} twice. Name "
                + "another, or leave the standby out.";
    }

    /// <summary>Settings that cannot be the same on all nodes of a local cluster.</summary>
    public static IEnumerable<string> LocalErrors(int nodes, OptionsResult configured) =>
        from setting in configured.Settings
        where nodes > 1 && setting.Name is "Ids:Worker" or "Ids:IncrementIndex" && setting.Origin != SettingOrigin.Default
        select $"{setting.Name} must be different on each node; found {setting.Text} for all {nodes} nodes of a local cluster. Remove "
            + "it, and each node gets its own.";

    /// <summary>The settings of one node of a local cluster, with all id schemes. Explicit settings are not changed.</summary>
    /// <param name="nodes">The nodes that founded it. Later ones have no counter, because it would repeat their numbers.</param>
    public static IReadOnlyList<string> LocalFlags(int index, int nodes, OptionsResult configured)
    {
        var flags = new List<string>();
        Add("Ids:TicketPrimary", "node-1");
        if (nodes > 1)
            Add("Ids:TicketStandby", "node-2");
        if (index >= nodes && !IsSet("Ids:IncrementNodes"))
            return flags;
        Add("Ids:IncrementNodes", nodes.ToString(CultureInfo.InvariantCulture));
        Add("Ids:IncrementIndex", index.ToString(CultureInfo.InvariantCulture));
        return flags;

        bool IsSet(string name) => configured.Settings.Any(setting => setting.Name == name && setting.Origin != SettingOrigin.Default);

        void Add(string name, string value)
        {
            if (!IsSet(name))
                flags.Add($"--{name}={value}");
        }
    }
}
