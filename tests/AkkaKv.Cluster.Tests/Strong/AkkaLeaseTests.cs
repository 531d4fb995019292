using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Remote;
using Akka.Remote.Transport;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Coordination;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.Cluster.Tests.Strong;

[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class AkkaLeaseTests(ITestOutputHelper output, SharedCluster shared)
{
    // Without the delay for the minority, only the lease tells the two sides apart.
    private const string Hocon = $$"""
        akka {
          loglevel = off
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [trttl] }
          cluster.singleton.use-lease = {{AkkaKvLease.ConfigPath}}
          cluster.sharding.use-lease = {{AkkaKvLease.ConfigPath}}
          cluster.split-brain-resolver {
            active-strategy = lease-majority
            stable-after = 2s
            down-all-when-unstable = off
            lease-majority { lease-implementation = {{AkkaKvLease.ConfigPath}}, acquire-lease-delay-for-minority = 0s }
          }
        }
        """;

    [Fact]
    public Task A_cut_Akka_cluster_keeps_exactly_one_side() => shared.RunAsync(output, async store =>
    {
        using AkkaKvClient client = await store.ConnectVotersAsync();
        var config = AkkaKvLease.ConfigOf(store.Nodes.Select(static node => node.Url)).WithFallback(Hocon).WithFallback(ClusterSharding.DefaultConfig())
            .WithFallback(ClusterSingleton.DefaultConfig());
        using ActorSystem left = ActorSystem.Create("shop", config), right = ActorSystem.Create("shop", config);
        await AkkaCluster.Get(left).JoinAsync(AddressOf(left)).WaitAsync(Wait.Long);
        await AkkaCluster.Get(right).JoinAsync(AddressOf(left)).WaitAsync(Wait.Long);

        left.ActorOf(ClusterSingletonManager.Props(Props.Empty, ClusterSingletonManagerSettings.Create(left)), "single");
        IActorRef region = await ClusterSharding.Get(left).StartAsync(
            "carts", Props.Empty, ClusterShardingSettings.Create(left), HashCodeMessageExtractor.Create(1, static _ => "cart"));
        region.Tell("start");
        foreach (string lease in new[] { "shop-singleton-akka://shop/user/single", "shop-shard-carts-0" })
            (await Wait.ForAsync($"{lease} is held", () => HolderAsync(lease))).ShouldContain($":{AddressOf(left).Port}/");

        await Task.WhenAll(CutAsync(left, right), CutAsync(right, left));
        ActorSystem kept = await Task.WhenAny(left.WhenTerminated, right.WhenTerminated).WaitAsync(Wait.Long) == left.WhenTerminated ? right : left;

        await Wait.UntilAsync("the other side is removed", () => AkkaCluster.Get(kept).State.Members is [{ Status: MemberStatus.Up }]);
        (await HolderAsync("shop-akka-sbr")).ShouldNotBeNull().ShouldContain($":{AddressOf(kept).Port}/");

        async Task<string?> HolderAsync(string lease) =>
            (await client.ExecuteAsync(new(StrongBuckets.Locks, [new(StepKind.Inspect, Encoding.UTF8.GetBytes(lease))]))).Value.Steps[0].Holder;
    });

    private static Address AddressOf(ActorSystem system) => AkkaCluster.Get(system).SelfAddress;

    private static Task<bool> CutAsync(ActorSystem from, ActorSystem to) => ((RemoteActorRefProvider)((ExtendedActorSystem)from).Provider).Transport
        .ManagementCommand(new SetThrottle(AddressOf(to), ThrottleTransportAdapter.Direction.Both, Blackhole.Instance));
}
