using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Decides which commands may run without a majority: those whose effect a merge keeps, and plain sets and deletes.</summary>
internal static class Merging
{
    /// <param name="value">The key's value before the command.</param>
    public static bool Allows(Request request, StoredValue? value) => request.Name switch
    {
        "pfadd" => true,
        "hset" or "hmset" or "hdel" or "sadd" or "srem" or "zrem" or "rpush" or "lpush" or "rpushx" or "lpushx" or "linsert" or "lrem"
            or "ltrim" or "zremrangebyscore" or "zremrangebylex" or "zremrangebyrank" or "expire" or "pexpire" or "expireat" or "pexpireat"
            or "persist" or "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" or "hpersist" => value?.IsStructured is not false,
        "zadd" => !OptionsOf(request).Any(static option => option is "incr" or "nx" or "lt"),
        "incr" or "decr" or "incrby" or "decrby" => value is null or { Counter: not null },
        "hincrby" => value is null || (value.Collection is { Type: CollectionType.Hash } hash && hash[request[2]]?.IsCounter is not false),
        "item.set" => FlagsOf(request) is { Mode: null or "S" or "s" } flags && !flags.Has('C'),
        _ => Deletes(request) || (KeyCommand.ByName[request.Name] is var command && (!command.Writes || command.Overwrites(request))),
    };

    /// <summary>True for a delete without a condition.</summary>
    public static bool Deletes(Request request) => request.Name is "del" or "unlink"
        || (request.Name == "item.delete" && FlagsOf(request) is var flags && !flags.Has('C') && !flags.Has('I') && !flags.Has('x'));

    private static MetaFlags FlagsOf(Request request) => new(request.Parts[ItemCall.FixedParts..]);

    private static IEnumerable<string> OptionsOf(Request zadd) => Enumerable.Range(2, zadd.Count - 2).Select(zadd.Keyword)
        .TakeWhile(static word => word is "nx" or "xx" or "gt" or "lt" or "ch" or "incr");
}
