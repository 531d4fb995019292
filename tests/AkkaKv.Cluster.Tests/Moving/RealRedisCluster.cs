using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Three masters with a replica each. The keys with the tags {b}, {c} and {a} belong to them, in this order.</summary>
internal sealed class RealRedisCluster : IAsyncDisposable
{
    public RealRedis[] Masters { get; } = [new(), new(), new()];

    public RealRedis[] Replicas { get; } = [new(), new(), new()];

    private RealRedis[] All => [.. Masters, .. Replicas];

    public async Task StartAsync(string program = "redis-server")
    {
        int[] busPorts = [.. FreePorts.Take(All.Length)];
        foreach ((int at, RealRedis node) in All.Index())
        {
            await node.StartAsync(
                program, "--cluster-enabled", "yes", "--cluster-port", $"{busPorts[at]}", "--cluster-node-timeout", "2000", "--repl-ping-replica-period", "1");
            node.Run($"cluster set-config-epoch {at + 1}");
            for (int other = 0; other < at; other++)
                node.Run($"cluster meet 127.0.0.1 {All[other].Port} {busPorts[other]}");
            if (at < Masters.Length)
                node.Run($"cluster addslotsrange {16384 * at / 3} {(16384 * (at + 1) / 3) - 1}");
        }

        await Task.WhenAll(All.Select(node => node.WaitForAsync("cluster info", "cluster_state:ok")));
        foreach ((RealRedis master, RealRedis replica) in Masters.Zip(Replicas))
            replica.Run($"cluster replicate {IdOf(master)}");
        await Task.WhenAll(Replicas.Select(replica => replica.WaitForAsync("info replication", "master_link_status:up")));
        await Task.WhenAll(All.SelectMany(_ => Masters, (node, master) => node.WaitForAsync("cluster nodes", $"slave {IdOf(master)}")));
    }

    /// <summary>Sends each command to all nodes. Only the master of its key runs it.</summary>
    public void Write(params string[] commands)
    {
        foreach (RealRedis node in All)
        {
            try
            {
                using var client = new RawClient(node.Port);
                client.Pipeline(commands);
            }
            catch (Exception failure) when (failure is IOException or System.Net.Sockets.SocketException)
            {
                // The test has killed it.
            }
        }
    }

    public async Task FailOverAsync(int shard, bool kills)
    {
        if (kills)
            await Masters[shard].KillAsync();
        else
            Replicas[shard].Run("cluster failover");
        await Replicas[shard].WaitForAsync("info replication", "role:master");
        (Masters[shard], Replicas[shard]) = (Replicas[shard], Masters[shard]);
        await Task.WhenAll(Masters.Select(node => Wait.UntilAsync("the new master is known", () => node.Run("cluster nodes")[1..].Split('\n')
            .Any(line => line.StartsWith(IdOf(Masters[shard]), StringComparison.Ordinal) && line.Contains("master", StringComparison.Ordinal)))));
        await Task.WhenAll(Masters.Select(node => node.WaitForAsync("cluster info", "cluster_state:ok")));
    }

    /// <param name="halfway">Runs when the first key has moved.</param>
    public async Task MoveSlotAsync(string tag, int from, int to, Func<Task> halfway)
    {
        (RealRedis source, RealRedis target, string slot) = (Masters[from], Masters[to], Masters[from].Run($"cluster keyslot {tag}")[1..]);
        target.Run($"cluster setslot {slot} importing {IdOf(source)}");
        source.Run($"cluster setslot {slot} migrating {IdOf(target)}");
        Move(keys: 1);
        await halfway();
        Move(keys: 1000);
        Array.ForEach([target, source], node => node.Run($"cluster setslot {slot} node {IdOf(target)}"));

        void Move(int keys) => source.Run(
            $"migrate 127.0.0.1 {target.Port} '' 0 30000 keys {string.Join(' ', source.Run($"cluster getkeysinslot {slot} {keys}").Split(" $")[1..])}");
    }

    public void ShouldEqual(int port)
    {
        int keys = Masters.Sum(master => int.Parse(master.Run("dbsize")[1..]));
        Array.ForEach(Masters, master => master.ShouldEqual(port, keysOfAll: keys));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RealRedis node in All)
            await node.DisposeAsync();
    }

    private static string IdOf(RealRedis node) => node.Run("cluster myid")[1..];
}
