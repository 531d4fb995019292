using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Writes each kind of data through every node, and reads all that was ever written through every node.</summary>
internal sealed class UpgradeData(ProcessCluster cluster)
{
    // A smaller quorum would hide a node that does not understand the others.
    private const string ToAll = "?w=3&quorum=strict";
    private const string FromAll = "?r=3&quorum=strict";

    /// <summary>Large enough for digest reads and for the bulk connection.</summary>
    private static readonly string Large = new('x', 100_000);

    private readonly List<string> _written = [];

    public async Task WriteAndCheckAsync()
    {
        foreach (NodeProcess node in cluster.Nodes)
        {
            string name = $"v{_written.Count:00}";
            await WriteAsync(node, name);
            _written.Add(name);
        }

        await Task.WhenAll(cluster.Nodes.Select(CheckAsync));
    }

    private async Task WriteAsync(NodeProcess node, string name)
    {
        KvHttp http = node.Http;
        await SucceedAsync(http.PutAsync($"/kv/plain/siblings{ToAll}", name));
        await SucceedAsync(http.PutAsync($"/kv/large/{name}{ToAll}&ttl=1h", name + Large));
        KvAnswer doomed = await SucceedAsync(http.PutAsync($"/kv/deleted/{name}{ToAll}", name));
        NodeProcess next = cluster.Nodes[(_written.Count + 1) % cluster.Nodes.Count];
        await SucceedAsync(next.Http.DeleteAsync($"/kv/deleted/{name}{ToAll}", doomed.Context));
        await SucceedAsync(http.PutAsync($"/kv/strong:keys/{name}", name));

        // These are structured values, and the commands run at the primary of their key.
        using RawClient redis = cluster.ConnectRedis(node);
        string count = $":{_written.Count + 1}";
        redis.Pipeline("INCR counter", $"RPUSH list {name}", $"HSET hash {name} 1").ShouldBe([count, count, ":1"], node.Name);
    }

    private async Task CheckAsync(NodeProcess node)
    {
        KvHttp http = node.Http;
        (await http.GetAsync($"/kv/plain/siblings{FromAll}")).Texts.ShouldBe(_written, node.Name);
        foreach (string name in _written)
        {
            (await http.GetAsync($"/kv/large/{name}{FromAll}")).Texts.ShouldBe([name + Large], node.Name);
            (await http.GetAsync($"/kv/deleted/{name}{FromAll}")).Texts.ShouldBeEmpty(node.Name);
            (await http.GetAsync($"/kv/strong:keys/{name}")).Texts.ShouldBe([name], node.Name);
        }

        using RawClient redis = cluster.ConnectRedis(node);
        string names = $"*{_written.Count} ${string.Join(" $", _written)}";
        redis.Pipeline("GET counter", "LRANGE list 0 -1", "HKEYS hash").ShouldBe([$"${_written.Count}", names, names], node.Name);
    }

    private static async Task<KvAnswer> SucceedAsync(Task<KvAnswer> write)
    {
        KvAnswer answer = await write;
        answer.Status.ShouldBeInRange(200, 204, answer.ToString());
        return answer;
    }
}
