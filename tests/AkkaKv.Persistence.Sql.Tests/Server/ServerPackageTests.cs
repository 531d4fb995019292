using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Persistence.Sql.Tests.Support;
using AkkaKv.Server.Launch;

namespace AkkaKv.Persistence.Sql.Tests.Server;

/// <summary>AkkaKv's server in a program that contains the package.</summary>
public sealed class ServerPackageTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_server_finds_the_package_and_keeps_hints_and_shard_state_in_its_databases()
    {
        int[] ports = FreePorts.Take(2);
        NodeSettings settings = _directory.OptionsOf(
            ("Akka:Hints", "sqlite"),
            ("Akka:ShardState", "sqlite"),
            ("Akka:Port", $"{ports[0]}"),
            ("Akka:Seeds", $"127.0.0.1:{ports[0]}"),
            ("Cluster:Members:0:Endpoint", $"127.0.0.1:{ports[1]}")).Settings;
        await using var host = new StandaloneNodeHost(settings, new InProcessNode(), SoloNode.SecurityOf(settings), _directory.Write);
        await host.StartAsync(CancellationToken.None);

        HintLocation.ReadFrom(_directory.Path).ShouldNotBeNull().Kind.ShouldBe("sqlite");
        await Wait.UntilAsync("the shards' coordinator has started", () => File.Exists(Path.Combine(_directory.Path, "shards.db")));
    }
}
