using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>The questions that clients ask a Redis Sentinel. Any node that reaches a majority can be the master.</summary>
internal static class SentinelCommands
{
    public static NodeCommand[] All => [new("sentinel", -2, RunAsync)];

    public static Reply RoleOf(RedisClient client) => client.IsSentinel ? Reply.Array("sentinel", Reply.Array([.. NamesOf(client)]))
        : client.Node.Role.IsMaster ? Reply.Array("master", 0, Reply.Array())
        : Reply.Array("slave", "?", 0, "connect", -1);

    private static IReadOnlyList<string> NamesOf(RedisClient client) => client.Node.Sentinel?.Names ?? [];

    private static async ValueTask<Reply> RunAsync(RedisClient client, Request request)
    {
        (string question, int count) = (request.Keyword(1), request.Count);
        if ((question, count) is ("myid", 2))
            return ClusterCommands.IdOf(client.Node.Members.Self);
        bool hasName = question is "get-master-addr-by-name" or "master" or "replicas" or "slaves" or "sentinels";
        if (hasName ? count != 3 : (question, count) is not ("masters", 2))
            throw RedisException.Subcommand(request);
        if (hasName)
            client.Node.LiveNodes.Names.Add(request[2]);

        // Without a master the replies are those for an unknown name, because redis-py asks no further Sentinel after an error.
        return (question, await client.Node.LiveNodes.FindServingAsync()) switch
        {
            ("get-master-addr-by-name", [var master, ..]) => Reply.Array(master.Host, $"{master.RedisPort}"),
            ("get-master-addr-by-name", _) => client.Resp.NullArray,
            ("masters", []) => Reply.Array(),
            (_, []) => throw new RedisException("ERR No such master with that name: this node reaches no majority. Ask another Sentinel."),
            ("masters", var live) => Reply.Array([.. NamesOf(client).Select(name => MasterOf(client, name, live))]),
            ("master", var live) => MasterOf(client, request.Shown(2), live),
            ("sentinels", var live) => OthersOf(client, live),
            (_, var live) => client.IsSentinel ? await ReplicasOfAsync(client, live) : Reply.Array(),
        };
    }

    // StackExchange.Redis 2 chooses one server among those that it was given at once. If it hears of another one later, it keeps its
    // connection to the former master too, and sends its commands to both in turn. So the list includes the members that are down.
    private static async Task<Reply> ReplicasOfAsync(RedisClient client, LiveNode[] live) => Reply.Array(
    [
        .. from node in live.Skip(1).Concat(await client.Node.LiveNodes.MissingAsync(live))
           let flags = live.Contains(node) ? "slave" : "s_down,slave,disconnected"
           select client.Resp.Map(FieldsOf($"{node.Host}:{node.RedisPort}", node, node.RedisPort, flags)),
    ]);

    private static Reply MasterOf(RedisClient client, string name, LiveNode[] nodes) => client.Resp.Map(
    [
        .. FieldsOf(name, nodes[0], nodes[0].RedisPort, "master"), "role-reported", "master", "config-epoch", "0",
        "num-slaves", $"{(client.IsSentinel ? nodes.Length - 1 : 0)}", "num-other-sentinels", $"{nodes.Length - 1}", "quorum", "1",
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
