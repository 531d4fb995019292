using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>The HOCON is the server's own: the cut ends before the split brain resolver decides.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NetworkCutSpec(ITestOutputHelper output) : NamespaceSpec(new MultiNodeConfig { Partitions = 64 }, output)
{
    private static readonly TimeSpan LongCut = TimeSpan.FromSeconds(16);

    [NamespaceFact]
    public Task After_a_cut_of_16_seconds_every_member_is_back_without_a_restart() => RunAsync(async () =>
    {
        ClusterObserver observer = await JoinClusterAsync(Roles);
        string placed = await observer.UntilShardsFollowTheRingAsync(Roles);
        await using var load = await SteadyLoad.StartAsync([First.Process, Second.Process]);
        await EnterBarrierAsync("loaded");

        Network.Pull(2);
        await load.RunForAsync(LongCut);
        observer.Unreachable.ShouldNotBeEmpty("the cut has been noticed");

        Network.Plug(2);
        var watch = Stopwatch.StartNew();
        await TestConductor.Servers.WaitWholeAsync();
        Output.WriteLine($"the store reaches every node {watch.Elapsed.TotalSeconds:0.0} s after the cut");
        await observer.UntilMembersAsync(Roles);
        await EnterBarrierAsync("members-reachable");

        (await observer.UntilShardsFollowTheRingAsync(Roles)).ShouldBe(placed);
        await load.StopAsync();
        Roles.ShouldAllBe(role => !role.Process.Life.HasExited);
        LogWarnings.In(TestConductor.Servers.Nodes, LogWarnings.Removals).ShouldBeEmpty("no member was removed");
        await Settling.HintsDrainAsync(TestConductor.Servers);
    });
}
