using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands about this node. It appears as a primary without replicas, because it takes the commands for every key.</summary>
internal static class ServerCommands
{
    private const string SlowThreshold = "slowlog-log-slower-than";
    private const string KeyspaceEvents = "notify-keyspace-events";

    public static NodeCommand[] All =>
    [
        NodeCommand.Immediate("info", -1, Info),
        NodeCommand.Immediate("config", -2, Config),
        NodeCommand.Immediate("time", 1, Time),
        NodeCommand.Immediate("slowlog", -2, ShowSlowLog),
    ];

    private static Reply Info(RedisClient client, Request request)
    {
        RedisNode node = client.Node;
        (string Name, string[] Lines)[] sections =
        [
            ("Server", [
                $"redis_version:{ConnectionCommands.RedisVersion}", $"redis_mode:{node.Mode}", "server_name:akkakv",
                $"akkakv_node:{node.Members.Self}", $"process_id:{Environment.ProcessId}",
                $"uptime_in_seconds:{(long)node.Clock.GetElapsedTime(node.StartedAt).TotalSeconds}"]),
            ("Clients", [$"connected_clients:{node.Clients.Count}"]),
            ("Memory", [
                $"used_memory:{GC.GetTotalMemory(forceFullCollection: false)}", $"used_memory_rss:{Environment.WorkingSet}",
                $"akkakv_allocated_bytes:{GC.GetTotalAllocatedBytes()}", $"akkakv_gc_collections:{GC.CollectionCount(0)}",
                $"akkakv_gc_pause_usec:{(long)GC.GetTotalPauseDuration().TotalMicroseconds}", $"maxmemory_policy:{PolicyOf(node)}"]),
            ("Persistence", ["loading:0"]),
            ("Stats", [$"akkakv_requests_in_flight:{node.Gate.Requests}", $"akkakv_siblings_replaced:{node.Store.SiblingsReplaced}"]),
            ("Replication", ["role:master", "connected_slaves:0"]),
            ("Cluster", [$"cluster_enabled:{(node.IsCluster ? 1 : 0)}", $"akkakv_reachable_nodes:{node.Members.ReachablePeers.Count + 1}"]),
        ];
        HashSet<string> wanted = Enumerable.Range(1, request.Count - 1).Select(request.Keyword).ToHashSet(StringComparer.OrdinalIgnoreCase);
        bool wantsAll = wanted.Count == 0 || wanted.Overlaps(["all", "default", "everything"]);
        // Clients need these four sections when they connect.
        bool seesLoad = client.Login.Allows(Permissions.Operator);
        return string.Join("\r\n", sections.Where(section => wantsAll || wanted.Contains(section.Name))
            .Where(section => seesLoad || section.Name is "Server" or "Persistence" or "Replication" or "Cluster")
            .Select(static section => $"# {section.Name}\r\n{string.Join("\r\n", section.Lines)}\r\n"));
    }

    private static Reply Config(RedisClient client, Request request)
    {
        switch (request.Keyword(1), request.Count)
        {
            case ("get", > 2 and < 1024):
                byte[][] patterns = [.. Enumerable.Range(2, request.Count - 2).Select(at => Encoding.Latin1.GetBytes(request.Keyword(at)))];
                return client.Resp.Map([.. SettingsOf(client.Node)
                    .Where(setting => patterns.Any(pattern => Glob.Matches(pattern, Encoding.ASCII.GetBytes(setting.Name))))
                    .SelectMany(static setting => new Reply[] { setting.Name, $"{setting.Value}" })]);
            case ("set", 4) when request.Keyword(2) == SlowThreshold:
                client.Node.SlowLog.ThresholdMicros = request.Integer(3);
                return Changed(client, SlowThreshold);
            case ("set", 4) when request.Keyword(2) == KeyspaceEvents:
                return !request[3].All(static flag => "KEAg$lshz"u8.Contains(flag))
                    ? Reply.Error("ERR AkkaKv reports writes and deletes, but no expiries, evictions, misses or new keys. Use KEA.")
                    : Changed(client, KeyspaceEvents);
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

    private static (string Name, object Value)[] SettingsOf(RedisNode node) =>
    [
        ("databases", RedisClient.Buckets.Count), ("timeout", 0), ("save", ""), ("appendonly", "yes"), ("maxmemory", 0),
        ("maxmemory-policy", PolicyOf(node)), ("proto-max-bulk-len", node.Api.Limits.ValueBytesMax),
        (SlowThreshold, node.SlowLog.ThresholdMicros), ("slowlog-max-len", SlowLog.EntriesMax), (KeyspaceEvents, "KEg$lshz"),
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

    private static string PolicyOf(RedisNode node) => node.Gate.KeysEvicted is null ? "noeviction" : "allkeys-lru";
}
