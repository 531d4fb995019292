using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Sharding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>
/// A member of the servers' Akka cluster without a node: it hosts no shard and asks AkkaKv for no change. It sees what any program
/// in that cluster sees, and sends requests by key through a proxy of the shard region.
/// </summary>
internal sealed class AkkaObserver : IAsyncDisposable
{
    private const string ServerRole = "akkakv";

    // As the servers have it, because all members take part in the decisions about one that is silent.
    private const string ServersHocon = """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          remote.transport-failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 6s }
          cluster {
            downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            split-brain-resolver.active-strategy = keep-majority
            sharding.distributed-data.majority-min-cap = 1
          }
        }
        """;

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(3);

    private readonly ProcessCluster _servers;
    private readonly IHost _host;

    private AkkaObserver(ProcessCluster servers, IHost host)
    {
        _servers = servers;
        _host = host;
    }

    /// <summary>The servers that the Akka cluster counts as up, the oldest first: that one has the shard coordinator.</summary>
    public IReadOnlyList<NodeProcess> Oldest =>
        [.. Servers.Where(member => member.Status == MemberStatus.Up).Order(Member.AgeOrdering).Select(member => NodeOf(member.Address))];

    /// <summary>The proxy of the servers' shard region.</summary>
    public IActorRef Region => _host.Services.GetRequiredService<IActorRegistry>().Get<AkkaKvRegion>();

    /// <summary>Every member that any member found unreachable since the observer joined.</summary>
    public ConcurrentQueue<string> Unreachable { get; } = new();

    private ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    private IEnumerable<Member> Servers => AkkaCluster.Get(System).State.Members.Where(member => member.HasRole(ServerRole));

    /// <summary>Joins the servers' Akka cluster, and waits until all of them are members.</summary>
    /// <param name="host">The address of the tests that the servers reach.</param>
    /// <param name="through">The servers that are asked to let the observer in; all by default.</param>
    /// <param name="hocon">The file that the servers have; null for none.</param>
    public static async Task<AkkaObserver> JoinAsync(
        ProcessCluster servers, string? hocon, string host = "127.0.0.1", IReadOnlyList<NodeProcess>? through = null)
    {
        string settings = hocon is null ? "" : await File.ReadAllTextAsync(hocon);
        string[] seeds = [.. (through ?? servers.Nodes).Select(node => $"akka.tcp://{AkkaShape.SystemName}@{node.Seed}")];
        HostApplicationBuilder program = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        program.Services.AddAkka(AkkaShape.SystemName, builder => builder
            .AddHocon(ServersHocon, HoconAddMode.Prepend)
            .AddHocon(settings, HoconAddMode.Prepend)
            .WithRemoting(new RemoteOptions { HostName = host, PublicHostName = host, Port = 0 })
            .WithClustering(new ClusterOptions { Roles = ["observer"], SeedNodes = seeds })
            .WithAkkaKvProxy(AkkaShape.Partitions));
        var observer = new AkkaObserver(servers, program.Build());
        await observer._host.StartAsync();
        observer.WatchReachability();
        await observer.UntilMembersAsync(servers.Nodes);
        return observer;
    }

    /// <summary>The number that distinguishes the server's member from those of its other starts; null if it has no member.</summary>
    public int? IncarnationOf(NodeProcess node) => Servers.FirstOrDefault(member => NodeOf(member.Address) == node)?.UniqueAddress.Uid;

    /// <summary>Waits until exactly these servers are members of the Akka cluster, up and reachable.</summary>
    public Task UntilMembersAsync(IReadOnlyList<NodeProcess> nodes) => Wait.UntilAsync(
        $"the members of the Akka cluster are {NamesOf(nodes)}",
        () => Servers.Count() == nodes.Count && NamesOf(Oldest) == NamesOf(nodes) && AkkaCluster.Get(System).State.Unreachable.IsEmpty);

    /// <summary>Waits until every shard is on the first of its owners that is among the given nodes.</summary>
    /// <returns>How many shards each server has.</returns>
    public async Task<string> UntilShardsFollowTheRingAsync(IReadOnlyList<NodeProcess> reachable)
    {
        string last = "";
        try
        {
            return await Wait.ForAsync("each shard is on the first reachable owner of the ring", async () =>
            {
                IReadOnlyDictionary<string, string> expected = await ExpectedAsync(reachable);
                if (await PlacedAsync() is not { } placed)
                    return null;
                last = CountsOf(placed);
                return placed.Count == expected.Count && placed.All(shard => expected[shard.Key] == shard.Value) ? last : null;
            });
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message} Placed at last: {last}.", late);
        }
    }

    /// <summary>Sends a request to the entity of its key.</summary>
    public Task<T> AskAsync<T>(object request) => Region.Ask<T>(request, Wait.Long);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    private void WatchReachability()
    {
        IActorRef watch = System.ActorOf(Props.Create(() => new ReachabilityWatch(Unreachable)));
        AkkaCluster.Get(System).Subscribe(
            watch, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.UnreachableMember));
    }

    // Null while no coordinator answers, or a server that it counts on does not answer it.
    private async Task<IReadOnlyDictionary<string, string>?> PlacedAsync()
    {
        try
        {
            var stats = await Region.Ask<ClusterShardingStats>(new GetClusterShardingStats(AskMax), 2 * AskMax);
            if (stats.Regions.Values.Any(region => region.Failed.Count > 0))
                return null;
            var places = stats.Regions
                .SelectMany(region => region.Value.Stats.Keys.Select(shard => (Shard: shard, At: NodeOf(region.Key).Name)))
                .ToLookup(placed => placed.Shard, placed => placed.At, StringComparer.Ordinal);
            return places.ToDictionary(shard => shard.Key, shard => string.Join(" and ", shard), StringComparer.Ordinal);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static async Task<IReadOnlyDictionary<string, string>> ExpectedAsync(IReadOnlyList<NodeProcess> reachable)
    {
        var expected = new Dictionary<string, string>(StringComparer.Ordinal);
        var owners = (await reachable[0].Http.GetAsync("/cluster/ring")).Json.GetProperty("owners");
        foreach (var (partition, walk) in owners.EnumerateArray().Index())
        {
            string first = walk.EnumerateArray().Select(owner => owner.GetString()!).First(owner => reachable.Any(node => node.Name == owner));
            expected[PartitionShards.ShardOf(partition, AkkaShape.Partitions)] = first;
        }

        return expected;
    }

    private NodeProcess NodeOf(Address address) =>
        _servers.Nodes.Single(node => node.AkkaPort == address.Port && node.Seed.StartsWith(address.Host!, StringComparison.Ordinal));

    private static string NamesOf(IEnumerable<NodeProcess> nodes) =>
        string.Join(", ", nodes.Select(node => node.Name).Order(StringComparer.Ordinal));

    private static string CountsOf(IReadOnlyDictionary<string, string> placed) => string.Join(
        ", ", placed.Values.CountBy(name => name).OrderBy(count => count.Key, StringComparer.Ordinal).Select(count => $"{count.Key} {count.Value}"));

    private sealed class ReachabilityWatch : ReceiveActor
    {
        public ReachabilityWatch(ConcurrentQueue<string> unreachable) =>
            Receive<ClusterEvent.UnreachableMember>(found => unreachable.Enqueue(found.Member.ToString()));
    }
}
