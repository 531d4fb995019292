using System.Net;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Tells clients of Redis Cluster the primary of each slot. Every node takes every key, so an old map only costs a hop.</summary>
internal static class ClusterCommands
{
    public static NodeCommand[] All =>
    [
        new("cluster", -2, DescribeAsync),
        NodeCommand.Immediate("readonly", 1, Accept),
        NodeCommand.Immediate("readwrite", 1, Accept),
        NodeCommand.Immediate("asking", 1, Accept),
    ];

    private static Reply Disabled => Reply.Error("ERR This instance has cluster support disabled");

    private static Reply Accept(RedisClient client, Request request) => client.Node.IsCluster ? Reply.Ok : Disabled;

    private static async ValueTask<Reply> DescribeAsync(RedisClient client, Request request)
    {
        RedisNode node = client.Node;
        return (request.Keyword(1), request.Count) switch
        {
            _ when !node.IsCluster => Disabled,
            ("keyslot", 3) => HashSlot.Of(request[2]),
            ("myid", 2) => IdOf(node.Members.Self),
            ("info", 2) => InfoOf(await PrimariesAsync(node)),
            ("slots", 2) => SlotsOf(await PrimariesAsync(node)),
            ("shards", 2) => Reply.Array([.. (await PrimariesAsync(node)).Select(primary => ShardOf(primary, client.Resp))]),
            ("nodes", 2) => string.Concat((await PrimariesAsync(node)).Select(primary => LineOf(primary, IdOf(node.Members.Self)))),
            _ => throw RedisException.Subcommand(request),
        };
    }

    private static async Task<Primary[]> PrimariesAsync(RedisNode node)
    {
        Dictionary<string, Primary> primaries = (await node.Peers.EndpointsAsync())
            .ToDictionary(static one => one.Key, static one => new Primary(IdOf(one.Key), one.Value, []), StringComparer.Ordinal);
        for (int slot = 0; slot < HashSlot.Count; slot++)
        {
            string name = node.Members.ReachableMembersAt(HashSlot.TokenOf(slot)).FirstOrDefault(primaries.ContainsKey)
                ?? throw RedisException.NoPrimary;
            List<(int First, int Last)> ranges = primaries[name].Ranges;
            if (ranges is [.., var (first, last)] && last == slot - 1)
                ranges[^1] = (first, slot);
            else
                ranges.Add((slot, slot));
        }

        return [.. primaries.Values.OrderBy(static primary => primary.Id, StringComparer.Ordinal)];
    }

    // Clients expect 40 hexadecimal digits.
    public static string IdOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 20);

    private static string InfoOf(Primary[] primaries) => string.Join(
        "\r\n", "cluster_state:ok", $"cluster_slots_assigned:{HashSlot.Count}", $"cluster_slots_ok:{HashSlot.Count}",
        "cluster_slots_pfail:0", "cluster_slots_fail:0", $"cluster_known_nodes:{primaries.Length}",
        $"cluster_size:{primaries.Count(static primary => primary.Ranges.Count > 0)}", "cluster_current_epoch:0", "cluster_my_epoch:0", "");

    private static Reply SlotsOf(Primary[] primaries) => Reply.Array(
    [
        .. from primary in primaries
           from range in primary.Ranges
           orderby range.First
           select Reply.Array(range.First, range.Last, Reply.Array(primary.Endpoint.Host, primary.Endpoint.Port, primary.Id)),
    ]);

    private static Reply ShardOf(Primary primary, RespVersion resp) => resp.Map(
        "slots", Reply.Array([.. primary.Ranges.SelectMany(static range => new Reply[] { range.First, range.Last })]),
        "nodes", Reply.Array(resp.Map(
            "id", primary.Id, "port", primary.Endpoint.Port, "ip", primary.Endpoint.Host, "endpoint", primary.Endpoint.Host,
            "role", "master", "replication-offset", 0, "health", "online")));

    private static string LineOf(Primary primary, string ownId) =>
        $"{primary.Id} {primary.Endpoint.Host}:{primary.Endpoint.Port}@0 {(primary.Id == ownId ? "myself," : "")}master - 0 0 0 connected"
        + $"{string.Concat(primary.Ranges.Select(static range => $" {range.First}-{range.Last}"))}\n";

    private sealed record Primary(string Id, DnsEndPoint Endpoint, List<(int First, int Last)> Ranges);
}
