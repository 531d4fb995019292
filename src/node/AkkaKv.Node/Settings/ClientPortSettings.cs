namespace AkkaKv.Node.Settings;

/// <summary>The settings for the clients of Redis and memcached.</summary>
internal static class ClientPortSettings
{
    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Node:RedisListen", null, SettingRule.AddressPort,
            "Where a server listens for Redis clients; by default it does not. Set it on all nodes or on none."),
        new("Node:RedisCluster", "false", SettingRule.OneOf("true", "false"),
            "The nodes appear as a Redis Cluster, so that its clients find all of them. Set it on all nodes or on none."),
        new("Node:RedisVersion", "7.0.0", SettingRule.OneOf("7.0.0", "7.4.0"),
            "The version in HELLO and INFO. The client caches of redis-py and Jedis need 7.4.0. It changes no command."),
        new("Node:SentinelListen", null, SettingRule.AddressPort,
            "Where a server calls itself a Redis Sentinel, for clients that refuse one on a Redis port. Set it on all nodes or on none."),
        new("Node:SentinelNames", "mymaster", SettingRule.Text,
            "The master names that a node lists as a Sentinel, separated by commas. Clients that ask for one name may use any."),
        new("Node:CommandsNeedMajority", "true", SettingRule.OneOf("true", "false"),
            "With false, SET, DEL and the commands that merge run without a majority of a key's owners, unless its bucket refuses them. "
                + "They may be lost."),
        new("Node:MemcachedListen", null, SettingRule.AddressPort,
            "Where a server listens for memcached clients; by default it does not. Set it on all nodes or on none."),
        new("Cluster:WithoutMajority", null, SettingRule.OneOf("refuse", "accept"),
            "What commands of Redis and memcached on one key do without a majority of its owners. Unset, the cluster's rule applies. "
                + "Refuse wins over W; with accept, a split can lose acknowledged writes."),
    ];
}
