using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;

namespace AkkaKv.Redis.Memcached;

/// <summary>The reports that memcached's tools read. Items are those of the cluster; all other figures are those of this node.</summary>
internal static class ReportCommands
{
    /// <param name="group">Empty for the general figures.</param>
    /// <exception cref="RedisException">The group is unknown.</exception>
    public static async ValueTask<Reply> StatsAsync(RedisClient client, string group) => group switch
    {
        "" => ListOf([.. await CountItemsAsync(client.Node), .. FiguresOf(client.Node, client.Node.ItemCounts)]),
        "settings" => ListOf(SettingsOf(client)),
        "reset" => Reset(client),

        // These describe memcached's own memory and sockets.
        "items" or "slabs" or "sizes" or "conns" => ListOf([]),
        _ => throw MemcachedText.UnknownCommand,
    };

    /// <summary>Adds a line for each item to the replies, and returns the last line.</summary>
    /// <exception cref="RedisException">The request is another one than "lru_crawler metadump all", or items may be missing.</exception>
    public static async ValueTask<Reply> DumpAsync(RedisClient client, Request request, ReplyBatch replies)
    {
        if (request.Count != 3 || request.Keyword(1) != "metadump" || request.Keyword(2) is not ("all" or "hash"))
            throw MemcachedText.ClientError("AkkaKv has no crawler and no slabs. Only 'lru_crawler metadump all' works.");

        // With its key in base64, the line of an item has no further spaces.
        var describe = new ItemRequest(ItemCommands.Debug, [], ["b"u8.ToArray()], static reply => reply);
        await foreach (KeyList page in ScanCommands.PagesAsync(client, new(MemcachedDispatcher.Bucket) { Limit = KeyQuery.LimitMax }))
        {
            IReadOnlyList<Reply> items = await client.Node.Router.CollectAsync(
                page.Keys.Select(key => client.OperationOf(describe.For(key.Name.ToArray()), key.Bucket)));
            foreach ((EntryKey key, Reply item) in page.Keys.Zip(items))
                await replies.AddAsync(LineOf(key, item, client.Node.Store.Now / 1000));
        }

        return ListOf([]);
    }

    // The reply is "ME key exp=seconds cas=version size=bytes", or "EN" for an item that is gone.
    private static Reply LineOf(EntryKey key, Reply item, long nowSeconds)
    {
        if (MemcachedText.Of(item.Bytes.Span[..^2]).Split(' ', '=') is not [.., var left, _, var cas, _, var size])
            return Reply.None;
        string name = string.Concat(key.Name.ToArray().Select(static one =>
            char.IsAsciiLetterOrDigit((char)one) || "-._~"u8.Contains(one) ? $"{(char)one}" : $"%{one:X2}"));
        long end = left == "-1" ? -1 : nowSeconds + long.Parse(left, provider: null);
        return new(MemcachedText.BytesOf($"key={name} exp={end} cas={cas} size={size}\n"));
    }

    private static Reply ListOf(string[] figures) =>
        MemcachedText.Line(string.Concat(figures.Select(static figure => $"STAT {figure}\r\n")) + "END");

    // The other figures are most useful when the cluster cannot count, so only this one is left out then.
    private static async Task<string[]> CountItemsAsync(RedisNode node)
    {
        if (node.Api is not IBucketCounter counter)
            return [];

        // A count ends on an event loop.
        KvResult<IReadOnlyList<BucketUsage>> counted = await counter.UsageAsync(MemcachedDispatcher.Bucket, CancellationToken.None)
            .AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return counted.ValueOrDefault is { } usage ? [$"curr_items {usage.Sum(static one => one.Keys)}"] : [];
    }

    private static string[] FiguresOf(RedisNode node, ItemCounts counts) =>
    [
        $"pid {Environment.ProcessId}", $"uptime {(long)node.Clock.GetElapsedTime(node.StartedAt).TotalSeconds}",
        $"time {node.Store.Now / 1000}", $"version {MemcachedDispatcher.Version}", $"curr_connections {node.Clients.Count}",
        $"cmd_get {counts[ItemCount.GetHits] + counts[ItemCount.GetMisses]}", $"cmd_set {counts[ItemCount.Sets]}",
        $"cmd_touch {counts[ItemCount.TouchHits] + counts[ItemCount.TouchMisses]}",
        $"get_hits {counts[ItemCount.GetHits]}", $"get_misses {counts[ItemCount.GetMisses]}",
        $"delete_hits {counts[ItemCount.DeleteHits]}", $"delete_misses {counts[ItemCount.DeleteMisses]}",
        $"touch_hits {counts[ItemCount.TouchHits]}", $"touch_misses {counts[ItemCount.TouchMisses]}",
        $"evictions {(node.Gate.Local?.KeysEvicted ?? 0) - counts.EvictionsAtReset}",
        $"bytes {node.Gate.Local?.StoreMemory?.Used ?? 0}", $"limit_maxbytes {node.Gate.Local?.StoreMemory?.Max ?? 0}",
        $"akkakv_node {node.Members.Self}", $"akkakv_reachable_nodes {node.Members.ReachablePeers.Count + 1}",
        $"akkakv_siblings_replaced {node.Store.SiblingsReplaced}", $"akkakv_noreply_errors {counts[ItemCount.UnreportedErrors]}",
    ];

    private static string[] SettingsOf(RedisClient client)
    {
        RedisNode node = client.Node;
        long? evictionSize = node.Gate.Local?.EvictionSizeOf(MemcachedDispatcher.Bucket);
        return
        [
            $"maxbytes {node.Gate.Local?.StoreMemory?.Max ?? 0}", $"item_size_max {node.Api.Limits.ValueBytesMax}",
            $"evictions {(evictionSize is null ? "off" : "on")}", $"tcpport {client.LocalPort}", "udpport 0", "cas_enabled yes",
            "flush_enabled yes", "binding_protocol auto-negotiate", $"auth_enabled_sasl {(client.Login.IsRequired ? "yes" : "no")}",
            $"akkakv_evict_above_bytes {evictionSize ?? 0}",
        ];
    }

    private static Reply Reset(RedisClient client)
    {
        client.Node.ItemCounts.Reset(client.Node.Gate.Local?.KeysEvicted ?? 0);
        client.Login.AuditChange("stats reset", "Resets the counters of memcached.");
        return MemcachedText.Line("RESET");
    }
}
