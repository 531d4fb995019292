using System.Runtime.InteropServices;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>INFO. The keyspace is that of the cluster; all other figures are those of this node.</summary>
internal static class InfoCommand
{
    private static readonly string RunId = Random.Shared.GetHexString(40, lowercase: true);

    // Clients need the public sections when they connect. Job queues warn unless they find the policy that never evicts.
    private static readonly (string Name, bool IsPublic, Func<RedisClient, IEnumerable<string>> Lines)[] Sections =
    [
        ("Server", true, ServerOf),
        ("Clients", false, static client => [
            $"connected_clients:{client.Node.Clients.Count}", $"blocked_clients:{client.Node.Clients.Count(one => one.Value.IsWaiting)}"]),
        ("Memory", true, static client =>
            client.Login.Allows(Permissions.Operator) ? MemoryOf(client) : [$"maxmemory_policy:{PolicyOf(client)}"]),
        ("Persistence", true, static _ => ["loading:0", "rdb_bgsave_in_progress:0", "aof_enabled:1", "aof_rewrite_in_progress:0"]),
        ("Stats", false, static client => StatsOf(client.Node)),
        ("Replication", true, static client => [$"role:{(client.Node.Role.IsMaster ? "master" : "slave")}", "connected_slaves:0"]),
        ("CPU", false, static _ => [
            $"used_cpu_sys:{Environment.CpuUsage.PrivilegedTime.TotalSeconds:F6}",
            $"used_cpu_user:{Environment.CpuUsage.UserTime.TotalSeconds:F6}"]),
        ("Commandstats", false, static client => client.Node.Counts.All.Select(static one =>
            $"cmdstat_{one.Name}:calls={one.Calls},usec={one.Micros},usec_per_call={one.Micros / Math.Max(1.0, one.Calls):F2},"
            + $"rejected_calls=0,failed_calls={one.Failures}")),
        ("Errorstats", false, static client => client.Node.Counts.ErrorsByKind.Select(one => $"errorstat_{one.Key}:count={one.Value}")),
        ("Cluster", true, static client => [
            $"cluster_enabled:{(client.Node.IsCluster ? 1 : 0)}",
            $"akkakv_reachable_nodes:{client.Node.Members.ReachablePeers.Count + 1}"]),
        ("Keyspace", false, static client =>
            from usage in client.Node.Keyspace.Latest
            let database = RedisClient.DatabaseOf(usage.Bucket)
            where database is not null
            orderby database
            select $"db{database}:keys={usage.Keys},expires={usage.ExpiringKeys},avg_ttl=0"),
    ];

    /// <summary>Each database has its own, so it is that of the selected one.</summary>
    public static string PolicyOf(RedisClient client) => EvictionSizeOf(client) is null ? "noeviction" : "allkeys-lru";

    public static long? EvictionSizeOf(RedisClient client) => client.Node.Gate.Local?.EvictionSizeOf(client.Bucket);

    public static async ValueTask<Reply> RunAsync(RedisClient client, Request request)
    {
        HashSet<string> wanted = Enumerable.Range(1, request.Count - 1).Select(request.Keyword).ToHashSet(StringComparer.OrdinalIgnoreCase);
        bool wantsAll = wanted.Count == 0 || wanted.Overlaps(["all", "default", "everything"]);
        bool isOperator = client.Login.Allows(Permissions.Operator);
        if (isOperator && (wantsAll || wanted.Contains("keyspace")))
        {
            // A count ends on an event loop.
            KeyspaceCounts counts = client.Node.Keyspace;
            await (wantsAll ? counts.RefreshAsync() : counts.CountAsync()).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        return string.Join("\r\n", Sections.Where(one => IsWanted(one.Name) && (isOperator || one.IsPublic))
            .Select(one => $"# {one.Name}\r\n{string.Concat(one.Lines(client).Select(static line => $"{line}\r\n"))}"));

        bool IsWanted(string name) => wanted.Contains(name) || (name == "Commandstats" ? wanted.Overlaps(["all", "everything"]) : wantsAll);
    }

    private static string[] ServerOf(RedisClient client)
    {
        TimeSpan uptime = client.Node.Clock.GetElapsedTime(client.Node.StartedAt);
        return
        [
            $"redis_version:{client.Node.Version}", $"redis_mode:{client.Mode}", "server_name:akkakv",
            $"akkakv_node:{client.Node.Members.Self}", $"os:{RuntimeInformation.RuntimeIdentifier}", $"arch_bits:{nint.Size * 8}",
            $"process_id:{Environment.ProcessId}", $"run_id:{RunId}", $"tcp_port:{client.LocalPort}",
            $"uptime_in_seconds:{(long)uptime.TotalSeconds}", $"uptime_in_days:{uptime.Days}",
        ];
    }

    private static string[] MemoryOf(RedisClient client)
    {
        RedisNode node = client.Node;
        using var process = System.Diagnostics.Process.GetCurrentProcess();
        long heapBytes = GC.GetTotalMemory(forceFullCollection: false);

        // Alerts divide one by the other.
        (long used, long max) = node.Gate.Local?.StoreMemory ?? (heapBytes, 0);
        return
        [
            .. SizeOf("used_memory", used), .. SizeOf("used_memory_rss", process.WorkingSet64), $"akkakv_heap_bytes:{heapBytes}",
            .. SizeOf("used_memory_peak", process.PeakWorkingSet64), .. SizeOf("used_memory_scripts", node.Scripts.Cache.Bytes),
            $"number_of_cached_scripts:{node.Scripts.Cache.Count}", .. SizeOf("maxmemory", max), $"maxmemory_policy:{PolicyOf(client)}",
            $"akkakv_evict_above_bytes:{EvictionSizeOf(client) ?? 0}",
            $"akkakv_allocated_bytes:{GC.GetTotalAllocatedBytes()}", $"akkakv_gc_collections:{GC.CollectionCount(0)}",
            $"akkakv_gc_pause_usec:{(long)GC.GetTotalPauseDuration().TotalMicroseconds}",
        ];

        static string[] SizeOf(string name, long bytes) => [$"{name}:{bytes}", $"{name}_human:{bytes / 1048576.0:F2}M"];
    }

    private static string[] StatsOf(RedisNode node) =>
    [
        $"total_connections_received:{node.Counts.Connections}", $"total_commands_processed:{node.Counts.Commands}",
        $"instantaneous_ops_per_sec:{node.Counts.SamplePerSecond()}", $"total_error_replies:{node.Counts.Errors}",
        $"keyspace_hits:{node.Counts.Hits}", $"keyspace_misses:{node.Counts.Misses}",
        $"expired_keys:{node.Gate.Local?.KeysExpired ?? 0}", $"evicted_keys:{node.Gate.Local?.KeysEvicted ?? 0}",
        $"pubsub_channels:{node.Subscriptions.NamesOf(TopicKind.Channel).Length}",
        $"pubsub_patterns:{node.Subscriptions.NamesOf(TopicKind.Pattern).Length}",
        $"pubsubshard_channels:{node.Subscriptions.NamesOf(TopicKind.Shard).Length}",
        $"akkakv_requests_in_flight:{node.Gate.Requests}", $"akkakv_siblings_replaced:{node.Store.SiblingsReplaced}",
    ];
}
