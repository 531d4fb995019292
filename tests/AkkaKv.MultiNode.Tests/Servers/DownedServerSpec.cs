using Akka.Actor;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>The first seed is isolated until it is downed. It is the one that could found an Akka cluster of its own.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class DownedServerSpec(ITestOutputHelper output) : NamespaceSpec(Config, output)
{
    private static readonly MultiNodeConfig Config = new() { Partitions = 64, Hocon = MultiNodeConfig.QuickDowning };

    // The other members' Akka.Remote begins connections to the isolated one meanwhile, which outlast the cut.
    private static readonly TimeSpan IsolatedAfterRemoval = TimeSpan.FromSeconds(9);

    [NamespaceFact]
    public Task A_downed_server_serves_on_and_joins_again_with_a_new_actor_system() => RunAsync(
        Must_form_a_cluster, Must_serve_on_both_sides_of_the_cut, Must_join_the_cluster_of_the_majority);

    // This member leaves before the cut, because it would still reach both sides. The controller can join only once.
    private async Task Must_form_a_cluster()
    {
        MultiNodeConfig onBridge = Config with { ControllerHost = NamespaceNetwork.OwnHost };
        using ActorSystem visitor = ActorSystem.Create(MultiNodeConfig.SystemName, onBridge.ControllerHocon);
        ClusterObserver observer = await ClusterObserver.JoinAsync(visitor, TestConductor, Config.Partitions, Roles);
        await observer.UntilShardsFollowTheRingAsync(Roles);
        await CoordinatedShutdown.Get(visitor).Run(CoordinatedShutdown.ClrExitReason.Instance);
        await EnterBarrierAsync("shards-placed");
    }

    private async Task Must_serve_on_both_sides_of_the_cut()
    {
        Network.Isolate(0);
        await Wait.UntilAsync("the isolated server's member is removed", () => LogWarnings.Removals(First.Process.Text).Count > 0);
        await ProcessCluster.WaitReachableAsync(First.Process, 1);
        await EnterBarrierAsync("first-downed");

        RunOn(role => ServesAsync(role, "alone", "?w=1&r=1&quorum=sloppy"), First);
        RunOn(role => ServesAsync(role, "majority", "?quorum=strict"), Second, Third);
        await EnterBarrierAsync("both-sides-served");
        await using var load = await SteadyLoad.StartAsync([Second.Process, Third.Process]);
        await load.RunForAsync(IsolatedAfterRemoval);
    }

    private async Task Must_join_the_cluster_of_the_majority()
    {
        Network.Rejoin(0);
        await TestConductor.Servers.WaitWholeAsync();
        await EnterBarrierAsync("store-whole");
        ClusterObserver observer = await JoinClusterAsync(Second, Third);
        await EnterBarrierAsync("first-is-a-member");
        Output.WriteLine(await observer.UntilShardsFollowTheRingAsync(Roles));

        Roles.ShouldAllBe(role => !role.Process.Life.HasExited);
        RunOn(role => ServesAsync(role, "rejoined", ""), Roles);
        await EnterBarrierAsync("all-served");
    }

    private static async Task ServesAsync(Role role, string prefix, string query)
    {
        string path = KvHttp.PathOf("specs", $"{prefix} {role}", query);
        KvAnswer put = await role.Process.Http.PutAsync(path, prefix);
        put.Status.ShouldBe(204, put.ToString());
        (await role.Process.Http.GetAsync(path)).Text.ShouldBe(prefix);
    }
}
