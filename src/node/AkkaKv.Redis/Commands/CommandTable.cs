using System.Collections.Frozen;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>All commands that clients may send, and COMMAND, which describes them.</summary>
internal static class CommandTable
{
    public static FrozenDictionary<string, Command> ByName { get; } = new IEnumerable<Command>[]
    {
        KeyCommand.ByName.Values.Where(static command => !command.IsInternal),
        ConnectionCommands.All, ClientCommands.All, ServerCommands.All, TransactionCommands.All, ChannelCommands.All, ScanCommands.All,
        FlushCommands.All,
        MultiKeyCommands.All, ClusterCommands.All, AkkaKvCommands.All, ScriptCommands.All, AclCommands.All,
        StreamReadCommands.All, SortCommands.All,
        SentinelCommands.All, MonitorCommand.All, [NodeCommand.Immediate("command", -1, Describe)],
    }.SelectMany(static group => group).ToFrozenDictionary(static command => command.Name, StringComparer.Ordinal);

    /// <exception cref="RedisException">The command is unknown, or has the wrong number of arguments.</exception>
    public static Command Find(Request request)
    {
        if (ByName.TryGetValue(request.Name, out Command? command))
            return command.Fits(request) ? command : throw RedisException.Arity(request.Name);
        string reason = request.Name switch
        {
            "function" or "fcall" or "fcall_ro" => "AkkaKv has no functions. Use EVAL.",
            "module" => "AkkaKv loads no modules.",
            "migrate" => "AkkaKv sends no keys to other servers. Use DUMP, or 'akkakv export FILE.rdb'.",
            _ => "COMMAND LIST shows the commands of AkkaKv.",
        };
        throw new RedisException($"ERR unknown command '{request.Shown(0)}'. {reason}");
    }

    /// <summary>True for a command that AkkaKv lacks, and that a script may use on a key in Redis.</summary>
    public static bool IsOnlyInRedis(string name) => name is "migrate";

    /// <returns>None for an unknown or malformed request.</returns>
    public static byte[][] KeysIn(Request request)
    {
        try
        {
            return ByName.TryGetValue(request.Name, out Command? command) && command.Fits(request) ? [.. command.KeysOf(request)] : [];
        }
        catch (RedisException)
        {
            return [];
        }
    }

    private static Reply Describe(RedisClient client, Request request)
    {
        IEnumerable<Command?> named = request.Count > 2
            ? Enumerable.Range(2, request.Count - 2).Select(at => ByName.GetValueOrDefault(request.Keyword(at)))
            : ByName.Values.OrderBy(static command => command.Name, StringComparer.Ordinal);
        return (request.Keyword(1), request.Count) switch
        {
            ("getkeys", > 2) => KeysOf(new Request(request.Parts[2..])),
            (_, 1) or ("info", < 1024) => Reply.Array([.. named.Select(command => command is null ? client.Resp.Null : InfoOf(command))]),
            ("count", 2) => ByName.Count,
            ("list", 2) => Reply.Array([.. named.Select(static command => command!.Name)]),
            ("docs", < 1024) => client.Resp.Map([.. named.OfType<Command>().SelectMany(command => DocsOf(command, client.Resp))]),
            _ => throw RedisException.Subcommand(request),
        };
    }

    private static Reply KeysOf(Request request) => Find(request) is { HasKeys: true } command
        ? Reply.Bulks(command.KeysOf(request))
        : Reply.Error("ERR The command has no key arguments");

    // The empty arrays are the categories, tips, key specifications and subcommands of Redis 7.
    private static Reply InfoOf(Command command) => Reply.Array(
    [
        command.Name, command.Arity, Reply.Array([.. FlagsOf(command).Select(Reply.Status)]),
        command.Keys.First, command.Keys.Last, command.Keys.Step, .. Enumerable.Repeat(Reply.Array(), 4),
    ]);

    // Clients of Redis Cluster send COMMAND GETKEYS for a command with movable keys.
    private static IEnumerable<string> FlagsOf(Command command)
    {
        yield return command.Writes ? "write" : "readonly";
        if (command.KeyCountIndex > 0 || command.FindKeys is not null)
            yield return "movablekeys";
    }

    private static Reply[] DocsOf(Command command, RespVersion resp) =>
        [command.Name, resp.Map("summary", "See docs/using/redis.md of AkkaKv.", "group", command.HasKeys ? "generic" : "server")];
}
