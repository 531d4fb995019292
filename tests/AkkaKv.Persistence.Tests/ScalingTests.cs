using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Persistence.Tests;

/// <summary>A sharded program whose processes come and go without an operator.</summary>
[Trait(Tier.Name, Tier.Ci)]
[Collection(nameof(AccountsTests))]
public sealed class ScalingTests : IAsyncLifetime
{
    private const string QuickCluster = """
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.cluster {
          gossip-interval = 250ms
          leader-actions-interval = 250ms
          down-removal-margin = 5s
          split-brain-resolver { stable-after = 3s, down-all-when-unstable = off }
          sharding.distributed-data.majority-min-cap = 2
        }
        """;

    private readonly TempDirectory _data = new();
    private readonly int[] _ports = FreePorts.Take(10);
    private readonly List<IHost> _hosts = [];
    private readonly Warnings _warnings = new();

    [Fact]
    public async Task Entities_persist_on_nodes_whose_join_is_not_committed()
    {
        await StartAsync(3, MemberEventMode.Stage);
        await UntilAsync(status => status.Staged.Count == 2);

        long[] numbers = await Task.WhenAll(Enumerable.Range(0, 60).Select(id =>
            _hosts[id % 3].Services.GetRequiredService<IRequiredActor<Diary>>().ActorRef.Ask<long>(new object[] { $"{id}" }, Wait.Long)));

        numbers.ShouldAllBe(number => number == 1);
        (await PersistAsync(1), await PersistAsync(2)).ShouldBe((1L, 2L));
        EntryKey key = EntryKey.FromText("b", "k");
        (await ApiOf(1).PutAsync(key, new PutRequest("v"u8.ToArray()), new RequestOptions { Order = WriteOrder.Replace }, default)).Error.ShouldBeNull();
        (await ApiOf(2).GetAsync(key, null, default)).Value.Found.ShouldBeTrue();
        (await ApiOf(0).StatusAsync()).Value.Members.Count.ShouldBe(1);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_cluster_grows_raises_N_and_shrinks_as_processes_start_stop_and_die()
    {
        await StartAsync(1, MemberEventMode.Commit);
        (await PersistAsync(0)).ShouldBe(1);

        await StartAsync(4, MemberEventMode.Commit);
        (await PersistAsync(4)).ShouldBe(2);
        await UntilAsync(status => status is { Members.Count: 5, N: 3, Phase: TopologyPhase.Settled });

        await _hosts[4].StopAsync();
        await UntilAsync(status => status is { Members.Count: 4, Phase: TopologyPhase.Settled });

        // The founder has the shard coordinator.
        int earlier = _warnings.With("akkakv-replica").Length;
        await AkkaKvExtension.Of(SystemOf(0)).Node!.DisposeAsync();
        await SystemOf(0).Terminate();
        await UntilAsync(status => status is { Members.Count: 3, Phase: TopologyPhase.Settled });

        (await PersistAsync(1)).ShouldBe(3);
        string[] later = _warnings.With("akkakv-replica")[earlier..];
        later.Length.ShouldBeLessThan(10, string.Join('\n', later));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(async (host, number) =>
        {
            ActorSystem system = SystemOf(number);
            if (!system.WhenTerminated.IsCompleted && AkkaKvExtension.Of(system).Node is { } node)
                await node.DisposeAsync();
            await system.Terminate();
            host.Dispose();
        }));
        _data.Dispose();
    }

    private ActorSystem SystemOf(int number) => _hosts[number].Services.GetRequiredService<ActorSystem>();

    private IAkkaKvNode ApiOf(int number) => _hosts[number].Services.GetRequiredService<IAkkaKvNode>();

    private Task<long> PersistAsync(int number) =>
        SystemOf(number).ActorOf(Props.Create(() => new Diary("a"))).Ask<long>(new object[] { "event" }, Wait.Long);

    private Task UntilAsync(Func<ClusterStatus, bool> holds) =>
        Wait.UntilAsync("the members have changed", async () => (await ApiOf(1).StatusAsync()).ValueOrDefault is { } status && holds(status));

    private async Task StartAsync(int count, MemberEventMode mode)
    {
        foreach (int number in Enumerable.Range(_hosts.Count, count))
        {
            _hosts.Add(new HostBuilder().ConfigureServices(services => services.AddAkkaKv().AddAkka("program", akka => _warnings.Listen(akka)
                .WithRemoting("127.0.0.1", _ports[number])
                .WithClustering(new Akka.Cluster.Hosting.ClusterOptions { SeedNodes = [$"akka.tcp://program@127.0.0.1:{_ports[0]}"] })
                .AddHocon(QuickCluster, HoconAddMode.Prepend)
                .WithAkkaKv(node =>
                {
                    (node.NodeName, node.DataDirectory) = ($"node-{number}", Path.Combine(_data.Path, $"{number}"));
                    (node.N, node.R, node.W, node.Partitions, node.Endpoint) = (1, 1, 1, 16, $"127.0.0.1:{_ports[5 + number]}");
                    (node.Bootstrap, node.Join, node.MemberEvents) = (number == 0, number > 0, mode);
                    (node.Settings["Akka:RaiseNTo"], node.Settings["Akka:LeaveAfterMillis"]) = ("3", "1000");
                })
                .WithAkkaKvPersistence()
                .WithShardRegion<Diary>(
                    "diaries",
                    id => Props.Create(() => new Diary(id)),
                    HashCodeMessageExtractor.Create(12, message => (message as object[])?[0] as string),
                    new ShardOptions { StateStoreMode = StateStoreMode.DData }))).Build());
            await _hosts[^1].StartAsync();
        }
    }
}
