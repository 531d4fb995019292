using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Memcached;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>A request of a command. Its first key or channel is a, and its second one b.</summary>
internal sealed record Sample(string Name, string Lines, AccessRule Rule, bool IsMemcached)
{
    public static IEnumerable<Sample> Redis => AccessRules.ByName
        .Select(one => new Sample(one.Key.Replace('|', ' ').ToUpperInvariant(), RedisLineOf(one.Key), one.Value, IsMemcached: false))
        .Append(new("SET with GET", "set a 1 ex 9 GeT", AccessRules.ByName["set"], IsMemcached: false))
        .Append(new("SET with IFEQ or its relatives", "set a 1 IfNe 2", AccessRules.ByName["set"], IsMemcached: false))
        .Append(new("DELEX with a condition", "delex a ifeq 1", AccessRules.ByName["delex"], IsMemcached: false))
        .Append(new("ZADD with INCR", "zadd a ch INCR 1 1", AccessRules.ByName["zadd"], IsMemcached: false));

    public static IEnumerable<Sample> Memcached => MemcachedAccess.Rules
        .Select(one => new Sample(one.Key, MemcachedLinesOf(one.Key), one.Value, IsMemcached: true))
        .Concat("NRT".Select(flag => new Sample($"mg with {flag}", $"mg a v {flag}9", MemcachedAccess.Rules["mg"], IsMemcached: true)));

    public string Bucket => IsMemcached ? "memcached" : Rule.Scope == AccessScope.Channels ? "channels" : "db0";

    /// <summary>The smallest grants that the rule asks for.</summary>
    public Grant[] Grants
    {
        get
        {
            Permissions needed = Rule.NeededBy(new Request(InlineRequest.Split(MemcachedText.BytesOf(Lines))));
            return Rule.Scope switch
            {
                _ when needed == Permissions.None => [],
                AccessScope.Node or AccessScope.AllDatabases => [new(needed)],
                AccessScope.Database => [new(needed, Bucket)],
                _ when Lines.Contains(" b", StringComparison.Ordinal) => [new(needed, Bucket, "a"), new(Rule.OnOtherKeys, Bucket, "b")],
                _ => [new(needed, Bucket, "a")],
            };
        }
    }

    private static string MemcachedLinesOf(string name) => name + name switch
    {
        "quit" or "mn" or "version" or "stats" or "flush_all" => "",
        "lru_crawler" => " metadump all",
        "get" or "gets" => " a b",
        "gat" or "gats" => " 9 a b",
        "set" or "add" or "replace" or "append" or "prepend" => " a 0 0 1;1",
        "cas" => " a 0 0 1 1;1",
        "ms" => " a 1;1",
        "incr" or "decr" or "touch" => " a 1",
        _ => " a",
    };

    private static string RedisLineOf(string name) => $"{name.Replace('|', ' ')} " + name switch
    {
        "subscribe" or "psubscribe" or "ssubscribe" => "a b",
        "publish" or "spublish" or "xinfo|consumers" or "xgroup|destroy" => "a 1",
        "xinfo|stream" or "xinfo|groups" => "a",
        "xgroup|create" or "xgroup|setid" or "xgroup|createconsumer" or "xgroup|delconsumer" => "a 1 1",
        "xread" => "streams a b 0 0",
        "xreadgroup" => "group 1 1 streams a b 0 0",
        "hsetex" => "a fields 1 1 1",
        "hgetex" => "a fields 1 1",
        "sort" => "a store b",
        "georadius" => "a 1 1 1 m store b",
        "georadiusbymember" => "a 1 1 m store b",
        "client|tracking" => "off",
        "client|unblock" or "client|caching" => "1",
        "sentinel|get-master-addr-by-name" or "sentinel|master" or "sentinel|replicas" or "sentinel|slaves" or "sentinel|sentinels" => "1",
        "client|setinfo" => "lib-name 1",
        "client|reply" or "client|no-evict" or "client|no-touch" => "on",
        "command|getkeys" => "get a",
        "config|set" => "slowlog-log-slower-than 1",
        "client|kill" or "client|setname" or "cluster|keyslot" or "config|get" or "script|load" or "script|exists" or "memory|usage"
            or "object|encoding" or "object|refcount" => "a",
        _ => CommandTable.ByName.TryGetValue(name, out Command? command) ? ArgumentsOf(command) : "",
    };

    private static string ArgumentsOf(Command command)
    {
        (int first, int last, int step) = command.Keys;
        int counted = command.KeyCountIndex, more = last < 0 ? step : Math.Sign(counted);
        string[] parts = [.. Enumerable.Repeat("1", Math.Abs(command.Arity) + more)];
        for (int at = first; at > 0 && at <= (last + parts.Length) % parts.Length; at += step)
            parts[at] = at == first ? "a" : "b";
        if (counted > 0)
            (parts[counted], parts[counted + 1], parts[counted + 2]) = ("2", first == 0 ? "a" : "b", "b");
        if (command is KeyCommand { TimeoutIndex: not 0 and var timeout })
            parts[(timeout + parts.Length) % parts.Length] = "0.001";
        return string.Join(' ', parts[1..]);
    }
}
