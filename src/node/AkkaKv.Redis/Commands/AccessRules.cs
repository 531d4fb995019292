using System.Collections.Frozen;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using static AkkaKv.Api.Security.Permissions;

namespace AkkaKv.Redis.Commands;

/// <summary>The permissions of all commands. A node with authentication refuses a command or a subcommand that is missing here.</summary>
/// <remarks>
/// A command needs read if it shows or copies stored data, write if it changes a value, and delete if its purpose is to remove the key.
/// </remarks>
internal static class AccessRules
{
    /// <summary>A subcommand is named as in Redis: <c>client|kill</c>.</summary>
    public static FrozenDictionary<string, AccessRule> ByName { get; } = OnValues.Concat(Others).SelectMany(static group => group)
        .ToDictionary(StringComparer.Ordinal).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>The commands that have subcommands.</summary>
    public static FrozenSet<string> Containers { get; } = ByName.Keys.Select(static name => name.Split('|'))
        .Where(static parts => parts.Length > 1).Select(static parts => parts[0]).ToFrozenSet(StringComparer.Ordinal);

    private static IEnumerable<KeyValuePair<string, AccessRule>>[] OnValues =>
    [
        OnKeys(Read).For("""
            get mget strlen getrange substr lcs getbit bitcount bitpos pfcount digest kv.get watch
            exists touch type object|encoding object|refcount memory|usage ttl pttl expiretime pexpiretime
            hget hmget hgetall hlen hstrlen hexists hkeys hvals hscan hrandfield httl hpttl hexpiretime hpexpiretime
            llen lrange lindex lpos
            scard smembers sismember smismember sscan srandmember sunion sinter sdiff sintercard
            zcard zscore zmscore zrank zrevrank zcount zlexcount zscan zrandmember zunion zinter zdiff zintercard
            zrange zrevrange zrangebyscore zrevrangebyscore zrangebylex zrevrangebylex
            """),
        OnKeys(Write).For("""
            mset msetnx setex psetex setnx append setrange pfadd kv.set expire pexpire expireat pexpireat persist
            hset hmset hsetnx hsetex hdel hexpire hpexpire hexpireat hpexpireat hpersist
            rpush lpush rpushx lpushx lset linsert lrem ltrim
            sadd srem zrem zremrangebyrank zremrangebyscore zremrangebylex
            """),
        OnKeys(Read).For("xlen xrange xrevrange xread xpending xinfo|stream xinfo|groups xinfo|consumers bitfield_ro sort_ro"),
        OnKeys(Write).For("xadd xdel xtrim xsetid xack xgroup|create xgroup|setid xgroup|destroy xgroup|createconsumer xgroup|delconsumer"),
        OnKeys(Read | Write).For("xreadgroup xclaim xautoclaim bitfield"),
        OnKeys(Read).For("dump geodist geopos geohash geosearch georadius_ro georadiusbymember_ro"),
        OnKeys(Write).For("restore restore-asking geoadd"),
        OnKeys(Read, others: Write).For("sort georadius georadiusbymember"),
        OnKeys(Write, others: Read).For("bitop geosearchstore"),
        (OnKeys(Write) with { OfOptions = static request => StringCommands.ReadsOldValue(request) ? Read : None }).For("set"),
        (OnKeys(Write) with { OfOptions = static request => SortedSetCommands.ShowsScore(request) ? Read : None }).For("zadd"),
        OnKeys(Read | Write).For("""
            getset getex setbit incr decr incrby decrby incrbyfloat hincrby hincrbyfloat hgetex hgetdel zincrby
            lpop rpop lmpop blpop brpop blmpop spop zpopmin zpopmax zmpop bzpopmin bzpopmax bzmpop
            """),
        OnKeys(Delete).For("del unlink"),
        (OnKeys(Delete) with { OfOptions = static request => request.Count > 2 ? Read : None }).For("delex"),
        OnKeys(Read | Delete).For("getdel"),
        OnKeys(Read, others: Write).For("copy"),
        OnKeys(Read | Delete, others: Write).For("rename renamenx move"),
        OnKeys(Read | Write, others: Write).For("lmove blmove rpoplpush brpoplpush smove"),
        OnKeys(Write, others: Read).For("sunionstore sinterstore sdiffstore zunionstore zinterstore zdiffstore zrangestore pfmerge"),
    ];

    private static IEnumerable<KeyValuePair<string, AccessRule>>[] Others =>
    [
        new AccessRule(AccessScope.Public).For("auth hello quit reset"),
        new AccessRule(AccessScope.Node).For("""
            ping echo select time info config|get kv.quorum multi exec discard unwatch unsubscribe punsubscribe script|load script|exists
            client|id client|getname client|setname client|setinfo client|info client|reply client|no-evict client|no-touch
            command command|count command|list command|info command|docs command|getkeys acl|whoami acl|cat acl|help
            role wait waitaof sunsubscribe pubsub|channels pubsub|numsub pubsub|numpat pubsub|shardchannels pubsub|shardnumsub
            readonly readwrite asking cluster|keyslot cluster|myid cluster|info cluster|slots cluster|shards cluster|nodes
            client|tracking client|caching client|getredir client|trackinginfo sentinel|get-master-addr-by-name
            sentinel|master sentinel|masters sentinel|replicas sentinel|slaves sentinel|sentinels sentinel|myid
            """),
        new AccessRule(AccessScope.Node, Operator).For("client|list client|kill config|set slowlog|get slowlog|len slowlog|reset"),
        new AccessRule(AccessScope.Script).For("eval evalsha eval_ro evalsha_ro"),
        new AccessRule(AccessScope.Node, Operator).For("script|flush script|kill client|unblock monitor"),
        new AccessRule(AccessScope.Node, Users).For("acl|list acl|users"),
        new AccessRule(AccessScope.Node, Ids).For("id.next"),
        new AccessRule(AccessScope.SomeKeys, Read).For("scan keys dbsize randomkey"),
        new AccessRule(AccessScope.Database, Delete).For("flushdb"),
        new AccessRule(AccessScope.AllDatabases, Delete).For("flushall"),
        new AccessRule(AccessScope.Channels, Read).For("subscribe psubscribe ssubscribe"),
        new AccessRule(AccessScope.Channels, Write).For("publish spublish"),
    ];

    public static AccessRule? Of(Request request) => ByName.GetValueOrDefault(NameOf(request));

    public static string NameOf(Request request) =>
        request.Count > 1 && Containers.Contains(request.Name) ? $"{request.Name}|{request.Keyword(1)}" : request.Name;

    /// <summary>The name for logs. An unknown one may be a password that was typed in the wrong place.</summary>
    public static string ActionOf(Request request) =>
        Of(request) is null ? "(unknown)" : NameOf(request).Replace('|', ' ').ToUpperInvariant();

    private static AccessRule OnKeys(Permissions first, Permissions? others = null) =>
        new(AccessScope.Keys, first) { OnOtherKeys = others ?? first };
}
