using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands about this node. It appears as a primary without replicas, because it takes the commands for every key.</summary>
internal static class ServerCommands
{
    private const string SlowThreshold = "slowlog-log-slower-than";
    private const string EventClasses = "notify-keyspace-events";

    public static NodeCommand[] All =>
    [
        new("info", -1, InfoCommand.RunAsync),
        NodeCommand.Immediate("role", 1, static (client, _) => SentinelCommands.RoleOf(client)),
        NodeCommand.Immediate("wait", 3, CountCopies),
        NodeCommand.Immediate("waitaof", 4, CountSyncedCopies),
        new("config", -2, ConfigAsync),
        NodeCommand.Immediate("time", 1, Time),
        NodeCommand.Immediate("slowlog", -2, ShowSlowLog),
    ];

    // Each acknowledged write is on W nodes already. The node does not learn of later copies, so waiting would not raise the count.
    private static Reply CountCopies(RedisClient client, Request request)
    {
        _ = (request.Integer(1), StreamRead.TimeoutOf(request[2]));
        return client.Node.Commands.CopiesOf(client.Bucket, client.Options) - 1;
    }

    // The store syncs before it acknowledges, or it never learns when a write was synced.
    private static Reply CountSyncedCopies(RedisClient client, Request request)
    {
        if (request.Integer(1) is not ((0 or 1) and var local))
            throw new RedisException("ERR value is out of range, value must between 0 and 1");
        _ = (request.Natural(2), StreamRead.TimeoutOf(request[3]));
        if (client.Node.Gate.Local is { SyncsWrites: true })
            return Reply.Array(1, client.Node.Commands.CopiesOf(client.Bucket, client.Options) - 1);
        return local == 0
            ? Reply.Array(0, 0)
            : Reply.Error("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled. It needs Store:Durability=always.");
    }

    private static async ValueTask<Reply> ConfigAsync(RedisClient client, Request request)
    {
        switch (request.Keyword(1), request.Count)
        {
            case ("get", > 2 and < 1024):
                byte[][] patterns = [.. Enumerable.Range(2, request.Count - 2).Select(at => Encoding.Latin1.GetBytes(request.Keyword(at)))];
                return client.Resp.Map([.. SettingsOf(client.Node, InfoCommand.PolicyOf(client))
                    .Where(setting => patterns.Any(pattern => Glob.Matches(pattern, Encoding.ASCII.GetBytes(setting.Name))))
                    .SelectMany(static setting => new Reply[] { setting.Name, $"{setting.Value}" })]);
            case ("set", 4) when request.Keyword(2) == SlowThreshold:
                client.Node.SlowLog.ThresholdMicros = request.Integer(3);
                return Changed(client, SlowThreshold);
            case ("set", 4) when request.Keyword(2) == EventClasses:
                await client.Node.Events.SetAsync(Encoding.Latin1.GetString(request[3]), client.Bucket);
                return Changed(client, EventClasses);
            case ("set", _):
                return Reply.Error($"ERR Unknown option or number of arguments for CONFIG SET - '{request.Shown(2)}'");
            default:
                throw RedisException.Subcommand(request);
        }
    }

    private static Reply Changed(RedisClient client, string setting)
    {
        client.Login.AuditChange("CONFIG SET", setting);
        return Reply.Ok;
    }

    private static (string Name, object Value)[] SettingsOf(RedisNode node, string policy) =>
    [
        ("databases", RedisClient.Buckets.Count), ("timeout", 0), ("save", ""), ("appendonly", "yes"),
        ("maxmemory", node.Gate.Local?.StoreMemory?.Max ?? 0),
        ("maxmemory-policy", policy), ("proto-max-bulk-len", node.Api.Limits.ValueBytesMax),
        (SlowThreshold, node.SlowLog.ThresholdMicros), ("slowlog-max-len", SlowLog.EntriesMax), (EventClasses, node.Events.Classes),
        ("lua-time-limit", node.Scripts.Runner.Options.Timeout.TotalMilliseconds),
    ];

    private static Reply Time(RedisClient client, Request request)
    {
        DateTimeOffset now = client.Node.Clock.GetUtcNow() + client.Node.Gate.ClockCorrection;
        return Reply.Array($"{now.ToUnixTimeSeconds()}", $"{(now.Millisecond * 1000) + now.Microsecond}");
    }

    private static Reply ShowSlowLog(RedisClient client, Request request)
    {
        SlowLog log = client.Node.SlowLog;
        switch (request.Keyword(1), request.Count)
        {
            case ("get", 2 or 3):
                int count = request.Count == 2 ? 10 : int.CreateSaturating(request.Integer(2));
                return Reply.Array([.. log.NewestFirst.Take(count < 0 ? SlowLog.EntriesMax : count)]);
            case ("len", 2):
                return log.NewestFirst.Count();
            case ("reset", 2):
                log.Clear();
                client.Login.AuditChange("SLOWLOG RESET", "Clears the slow log.");
                return Reply.Ok;
            default:
                throw RedisException.Subcommand(request);
        }
    }
}
