using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of Akka.NET: their definitions and values.</summary>
internal sealed record AkkaSettings
{
    private const int FirstPeerPort = 7101;
    private const int LastPeerPort = 7109;

    /// <summary>The actor system's name, the same on every member. A node in another program uses that program's name.</summary>
    public required string System { get; init; }

    /// <summary>Members that a new one contacts to join the Akka cluster, <c>host:port</c>; empty for all known members.</summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>
    /// The port of Akka.Remote of a stand-alone node; null for <see cref="NodeSettings.AkkaPortOffset"/> more than the peer
    /// port.
    /// </summary>
    public int? Port { get; init; }

    /// <summary>A new node requests the configuration from the members of the Akka cluster, and waits to be admitted.</summary>
    public required bool Join { get; init; }

    /// <summary>A HOCON file that takes precedence over the rest; null for none.</summary>
    public string? Hocon { get; init; }

    /// <summary>Actors reach the owners of a key through a shard region; false starts none.</summary>
    public required bool Sharding { get; init; }

    /// <summary>The place where the shard coordinator keeps its state.</summary>
    public required ShardStateStore ShardState { get; init; }

    /// <summary>
    /// The ADO.NET connection string of the database of <see cref="ShardState"/>; null for a file in the data
    /// directory.
    /// </summary>
    public string? ShardDatabase { get; init; }

    /// <summary>The store of the node's hints.</summary>
    public required HintKeeping Hints { get; init; }

    /// <summary>The ADO.NET connection string of the database of <see cref="Hints"/>; null for a file in the data directory.</summary>
    public string? HintDatabase { get; init; }

    /// <summary>The effect of Akka's member events on the topology.</summary>
    public required MemberEventMode MemberEvents { get; init; }

    /// <summary>
    /// With <see cref="MemberEventMode.Commit"/>: how long a removed member must have been away before its leave is
    /// committed.
    /// </summary>
    public required int LeaveAfterMillis { get; init; }

    /// <summary>With <see cref="MemberEventMode.Commit"/>: N rises with the number of members, up to this.</summary>
    public int RaiseNTo { get; init; } = 1;

    /// <summary>The gateway is registered with the cluster client's receptionist.</summary>
    public required bool ClusterClients { get; init; }

    /// <summary>The loopback port of the command host; 0 for none, null for the default.</summary>
    public int? CommandPort { get; init; }

    internal static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Akka:System", "akkakv", SettingRule.Name,
            "The actor system's name, the same on every member; for a node in another program it is that program's."),
        new("Akka:Port", null, SettingRule.Whole(0, 65_535),
            "Where Akka.Remote of a stand-alone node listens; when unset, its peer port plus 100; 0 means any free port. Members "
                + "with another offset need Akka:Seeds."),
        new("Akka:Seeds", null, SettingRule.HostPorts,
            "Members that a new one contacts to join the Akka cluster; when unset, all members that it knows, at first the "
                + "configured ones."),
        new("Akka:Join", "false", SettingRule.OneOf("true", "false"),
            "A new node in another program's actor system requests the configuration from the members of the Akka cluster and "
                + "waits to be admitted; without effect once its data directory has the configuration."),
        new("Akka:Hocon", null, SettingRule.Text, "A HOCON file that takes precedence over AkkaKv's own HOCON."),
        new("Akka:Sharding", "true", SettingRule.OneOf("true", "false"),
            "Actors reach the owners of a key through a shard region; false starts none. Use the same value on all nodes: the oldest "
                + "one places the shards."),
        new("Akka:ShardState", "ddata", SettingRule.OneOf("ddata", "sqlite", "postgresql"),
            "Where the shard coordinator stores its placements: in the members' memory, or through Akka.Persistence.Sql in a "
                + "database that all members reach."),
        new("Akka:ShardDatabase", null, SettingRule.Text,
            "The connection string of that database; when unset, a SQLite file in the data directory, for a cluster of one machine "
                + "and one node.") { Secret = true },
        new("Akka:Hints", "log", SettingRule.OneOf("log", "sqlite", "postgresql"),
            "Where the node stores hints: in its own log, or through Akka.Persistence.Sql in a database. The other store must hold "
                + "none."),
        new("Akka:HintDatabase", null, SettingRule.Text,
            "The connection string of the hints' database; when unset, a SQLite file in the data directory. Nodes may share one.")
        { Secret = true },
        new("Akka:MemberEvents", "stage", SettingRule.OneOf("ignore", "stage", "commit"),
            "What member events of the Akka cluster do to the topology: a member that is up is staged to join, a removed one is "
                + "staged to leave; commit also commits these changes without an operator. With stage, a server stages a leave only "
                + "on command."),
        new("Akka:LeaveAfterMillis", "60000", SettingRule.Whole(0, 86_400_000),
            "With Akka:MemberEvents commit: how long a member that Akka removed must be absent before its leave is committed. A "
                + "rolling restart must be faster, or the data of each node moves away and back."),
        new("Akka:RaiseNTo", "1", SettingRule.Whole(1, 15),
            "With Akka:MemberEvents commit: N rises with the number of members, up to this. It never falls by itself."),
        new("Akka:ClusterClients", "true", SettingRule.OneOf("true", "false"),
            "Actor systems outside the cluster may read and write through the cluster client."),
        new("Akka:CommandPort", null, SettingRule.Whole(0, 65_535),
            "The loopback port for akkakv pbm; 0 for none. When unset, servers with peer ports 7101 to 7109 use 9110 to 9118, and other "
                + "nodes none."),
    ];

    // Not the first free port: the order of starts must not decide which node a 'cluster leave' reaches.
    internal int CommandPortOfServer(int peerPort) =>
        CommandPort ?? (peerPort is >= FirstPeerPort and <= LastPeerPort ? PbmGreeting.DefaultPort + peerPort - FirstPeerPort : 0);

    internal static AkkaSettings Of(IReadOnlyDictionary<string, SettingValue> values) =>
        values.Bind<AkkaSettings>("Akka", except: "Seeds") with
        {
            Seeds = values.Get<string>("Akka:Seeds")
                ?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [],
        };
}

/// <summary>The effect of an Akka cluster's member events on the topology.</summary>
public enum MemberEventMode
{
    /// <summary>No effect.</summary>
    Ignore,

    /// <summary>The join of a new member and the leave of a removed one are staged, and an operator commits them.</summary>
    Stage,

    /// <summary>The same as <see cref="Stage"/>, but the changes are committed without an operator.</summary>
    Commit,
}

/// <summary>The place where the shard coordinator keeps its state.</summary>
public enum ShardStateStore
{
    /// <summary>In the members' memory, by Akka.DistributedData.</summary>
    DData,

    /// <summary>Akka.Persistence.Sql on SQLite.</summary>
    Sqlite,

    /// <summary>Akka.Persistence.Sql on PostgreSQL.</summary>
    PostgreSql,
}

/// <summary>The store of a node's hints.</summary>
public enum HintKeeping
{
    /// <summary>The node's own log.</summary>
    Log,

    /// <summary>Akka.Persistence.Sql on SQLite.</summary>
    Sqlite,

    /// <summary>Akka.Persistence.Sql on PostgreSQL.</summary>
    PostgreSql,
}
