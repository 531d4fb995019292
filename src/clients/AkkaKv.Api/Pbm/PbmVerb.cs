using AkkaKv.Api.Security;

namespace AkkaKv.Api.Pbm;

/// <summary>An option with a value: <c>--name</c>, or a dash and the name's first letter.</summary>
internal sealed record PbmOption(string Name, string Description, bool IsRequired = false)
{
    public static PbmOption Member { get; } = new("address", "A member's Akka address, or its node's name.");

    public static PbmOption Seed { get; } = new("address", "The Akka address of a member of the cluster. Default: a server's seeds.");

    public static PbmOption Timeout { get; } = new("timeout", "The longest wait, such as 25s. Default: 60s.");

    public static PbmOption Region { get; } = new("region", "The shard type. Default: akkakv-replica.");

    public static PbmOption Entity { get; } = new("id", "The entity's id.", IsRequired: true);

    public static PbmOption Start { get; } = new("start", "The path of the first actor. Default: /user and the store's own.");

    public static PbmOption Depth { get; } = new("depth", "The number of levels below the first actor. Default: 4.");

    public static PbmOption Key { get; } = new("key", "The key.", IsRequired: true);

    public static PbmOption Bucket { get; } = new("bucket", "The bucket. Default: default.");
}

/// <summary>A command of the command host. The host checks requests by this table, and the command line makes its help from it.</summary>
internal sealed record PbmVerb(string Name, Permissions Needs, string Description, params PbmOption[] Options)
{
    /// <summary>The first word of the commands for the store.</summary>
    public const string Store = "akkakv";

    public static IReadOnlyList<PbmVerb> All { get; } =
    [
        new("cluster show", Permissions.Operator, "Lists the members of the Akka cluster."),
        new("cluster status", Permissions.Operator, "Shows this member, or another.", PbmOption.Member),
        new("cluster leader", Permissions.Operator, "Shows the leader's address."),
        new("cluster leave", Permissions.Members, "Makes this member or another leave, and waits.", PbmOption.Member, PbmOption.Timeout),
        new("cluster join", Permissions.Members, "Joins an Akka cluster, and waits.", PbmOption.Seed, PbmOption.Timeout),
        new("cluster down", Permissions.Members, "Marks a member as down.", PbmOption.Member with { IsRequired = true }),
        new("cluster down-unreachable", Permissions.Members, "Marks all unreachable members as down."),
        new("cluster tail", Permissions.Operator, "Prints the members, then each change, until Ctrl-C."),
        new("cluster-sharding regions", Permissions.Operator, "Lists the regions of this member's shard types on all members."),
        new("cluster-sharding shards", Permissions.Operator, "Lists the shards of a type on all members.", PbmOption.Region),
        new("cluster-sharding entities", Permissions.Operator, "Lists the entities of a type on this member.", PbmOption.Region),
        new("cluster-sharding where", Permissions.Operator, "Finds an entity without starting it.", PbmOption.Entity, PbmOption.Region),
        new("actor system", Permissions.Operator, "Shows the actor system's address, version and uptime."),
        new("actor hierarchy", Permissions.Operator, "Lists Akka's actors and the store's own.", PbmOption.Start, PbmOption.Depth),
        new($"{Store} status", Permissions.Operator, "Shows this node's health and its view of the store's members."),
        new($"{Store} ring", Permissions.Operator, "Shows each member's partitions."),
        new($"{Store} where", Permissions.Read, "Shows a key's partition, owners and fallbacks.", PbmOption.Key, PbmOption.Bucket),
        new($"{Store} hints", Permissions.Operator, "Shows the writes that this node keeps for others."),
        new($"{Store} repair", Permissions.Operator, "Compares this node's partitions with their other owners, and waits."),
        new($"{Store} compaction", Permissions.Operator, "Shows the state of this node's compaction."),
        new($"{Store} backup", Permissions.Operator, "Shows the progress of this node's backups; it starts none."),
    ];

    public bool ChangesMembers => Needs == Permissions.Members;
}
