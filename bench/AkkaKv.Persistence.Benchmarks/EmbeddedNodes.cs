using Akka.Actor;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Persistence.Benchmarks;

/// <summary>A cluster of three nodes in this process. Each has an actor system and one event loop.</summary>
internal static class EmbeddedNodes
{
    public static Task<ActorSystem[]> StartAsync(TempDirectory data, Func<ActorSystem> createSystem)
    {
        int[] ports = FreePorts.Take(3);
        return Task.WhenAll(Enumerable.Range(0, ports.Length).Select(self => StartAsync(createSystem(), data, ports, self)));
    }

    private static async Task<ActorSystem> StartAsync(ActorSystem system, TempDirectory data, int[] ports, int self)
    {
        var settings = new Dictionary<string, string>
        {
            ["Node:Name"] = $"node-{self}",
            ["Node:DataDirectory"] = data.Of($"node-{self}"),
            ["Node:Loops"] = "1",
            ["Cluster:Partitions"] = "64",
        };
        foreach ((int member, int port) in ports.Index())
        {
            settings[$"Cluster:Members:{member}:Name"] = $"node-{member}";
            settings[$"Cluster:Members:{member}:Endpoint"] = $"127.0.0.1:{port}";
        }

        await AkkaKvExtension.Of(system).StartAsync(AkkaKvOptions.Of(settings));
        return system;
    }
}
