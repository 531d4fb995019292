using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Extensions.Tests.Ids;

/// <summary>An embedded node with two worker numbers for clients.</summary>
public sealed class FewWorkersTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("akkakv-ids-");
    private readonly int _port = FreePorts.Take(1)[0];

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task A_stopping_host_releases_its_number_and_other_leases_survive_a_restart()
    {
        var holder = Guid.NewGuid();
        using (IHost first = await StartAsync())
        {
            long id = await first.Services.GetRequiredService<IIdGenerator>().NextAsync();
            IIdService ids = first.Services.GetRequiredService<IAkkaKvClient>().Ids;
            (await ids.DecodeAsync(id)).Value.Machine.ShouldBe(3);
            (await ids.LeaseWorkerAsync(holder, Now)).Value.Worker.ShouldBe(2);
            (await ids.LeaseWorkerAsync(Guid.NewGuid(), Now)).Error!.Detail.ShouldStartWith("All 2 worker numbers for clients are leased");
            await first.StopAsync();
        }

        using IHost second = await StartAsync();
        var system = (ExtendedActorSystem)second.Services.GetRequiredService<ActorSystem>();
        using (var client = AkkaKvClusterClient.Connect(system, system.Provider.DefaultAddress.ToString()))
        {
            var next = Guid.NewGuid();
            (await Wait.ForAsync("a lease", async () => (await client.LeaseWorkerAsync(next, Now)).ValueOrDefault)).Worker.ShouldBe(3);
            (await client.ReleaseWorkerAsync(holder, 0)).Value.Released.ShouldBeTrue();
            (await client.LeaseWorkerAsync(Guid.NewGuid(), Now)).Value.Worker.ShouldBe(2);
        }

        await second.StopAsync();
    }

    private async Task<IHost> StartAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkkaKv().AddAkka("program", akka => akka
            .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
            .AddHocon(AkkaKvClusterClient.Config, HoconAddMode.Append)
            .WithRemoting(new RemoteOptions { HostName = "127.0.0.1", Port = 0 })
            .WithClustering()
            .WithAkkaKv(node =>
            {
                (node.NodeName, node.DataDirectory, node.Partitions) = ("node-1", _data.FullName, 8);
                node.Members.Add(new AkkaKvMember("node-1", $"127.0.0.1:{_port}"));
                node.Settings["Cluster:N"] = node.Settings["Cluster:R"] = node.Settings["Cluster:W"] = "1";
                node.Settings["Akka:Sharding"] = "false";
                node.Settings["Limits:RequestTimeoutMillis"] = "30000";
                node.Settings["Ids:DatacenterBits"] = "0";
                node.Settings["Ids:MachineBits"] = "2";
                node.Settings["Ids:SequenceBits"] = "20";
                node.Settings["Ids:ClientLeaseSeconds"] = "3600";
            }));
        builder.Services.AddAkkaKvIds(ids => ids.RetryTime = Wait.Long);
        IHost host = builder.Build();
        await host.StartAsync();
        var akkaCluster = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        await akkaCluster.JoinAsync(akkaCluster.SelfAddress);
        return host;
    }
}
