using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>The questions that clients ask a Redis Sentinel. Every node takes all commands, so any live one can be the master.</summary>
internal static class SentinelCommands
{
    public static NodeCommand[] All => [new("sentinel", -2, RunAsync)];

    public static Reply RoleOf(RedisClient client) => client.IsSentinel
        ? Reply.Array("sentinel", Reply.Array([.. NamesOf(client)]))
        : Reply.Array("master", 0, Reply.Array());

    private static IReadOnlyList<string> NamesOf(RedisClient client) => client.Node.Sentinel?.Names ?? [];

    private static async ValueTask<Reply> RunAsync(RedisClient client, Request request)
    {
        Func<LiveNode[], Reply> describe = (request.Keyword(1), request.Count) switch
        {
            ("get-master-addr-by-name", 3) => static nodes => Reply.Array(nodes[0].Host, $"{nodes[0].RedisPort}"),
            ("master", 3) => nodes => MasterOf(client, request.Shown(2), nodes),
            ("masters", 2) => nodes => Reply.Array([.. NamesOf(client).Select(name => MasterOf(client, name, nodes))]),
            ("replicas" or "slaves", 3) => static _ => Reply.Array(),
            ("sentinels", 3) => nodes => OthersOf(client, nodes),
            ("myid", 2) => _ => ClusterCommands.IdOf(client.Node.Members.Self),
            _ => throw RedisException.Subcommand(request),
        };
        if (request.Count == 3)
            client.Node.LiveNodes.Names.Add(request[2]);
        return await client.Node.LiveNodes.FindAsync() is [_, ..] live ? describe(live) : throw RedisException.NoPrimary;
    }

    private static Reply MasterOf(RedisClient client, string name, LiveNode[] nodes) => client.Resp.Map(
    [
        .. FieldsOf(name, nodes[0], nodes[0].RedisPort, "master"), "role-reported", "master", "config-epoch", "0", "num-slaves", "0",
        "num-other-sentinels", $"{nodes.Length - 1}", "quorum", "1",
    ]);

    private static Reply OthersOf(RedisClient client, LiveNode[] nodes) => Reply.Array(
    [
        .. from node in nodes
           let port = client.IsSentinel ? node.SentinelPort : node.RedisPort
           where port > 0 && node.Name != client.Node.Members.Self
           select client.Resp.Map(FieldsOf(node.Name, node, port, "sentinel")),
    ]);

    private static Reply[] FieldsOf(string name, LiveNode node, long port, string role) =>
        ["name", name, "ip", node.Host, "port", $"{port}", "runid", ClusterCommands.IdOf(node.Name), "flags", role];
}
