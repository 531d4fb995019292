using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Consistent hashing: two servers with N = 2, and a third that joins them.</summary>
public sealed class RingSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    private static readonly MultiNodeConfig Config = new() { Roles = 2, Settings = ["--Cluster:N=2", "--Akka:MemberEvents=commit"] };

    private readonly EntryKey[] _keys = KeysOf("key", 100);
    private RingInfo _before = null!;
    private RingInfo _after = null!;

    [Fact]
    public Task A_joining_node_takes_its_share_of_the_ring_and_nothing_else_moves() => RunAsync(
        Must_store_keys_on_two_nodes,
        Must_agree_on_a_ring_with_the_third_node,
        Must_move_partitions_only_to_the_third_node,
        Must_have_moved_the_keys_with_their_partitions);

    private async Task Must_store_keys_on_two_nodes()
    {
        await PutAllAsync(_keys, RequestOptions.Default);
        _before = (await First.Diagnostics.RingAsync()).Value;
        await EnterBarrierAsync("written");
    }

    private async Task Must_agree_on_a_ring_with_the_third_node()
    {
        TestConductor.Join();
        RunOn(role => TopologyView.UntilAsync(role.Process, "three members", view => view.IsSettledAs(TestConductor.Servers.Nodes)), Roles);
        RunOn(role => role.AwaitActorAsync(role.Gateway), Third);
        await EnterBarrierAsync("third-joined");

        _after = (await First.Diagnostics.RingAsync()).Value;
        _after.Epoch.ShouldBeGreaterThan(_before.Epoch);
        RunOn(async role => (await role.Diagnostics.RingAsync()).Value.Owners.ShouldBe(_after.Owners), Second, Third);
        await EnterBarrierAsync("same-ring");
    }

    private Task Must_move_partitions_only_to_the_third_node()
    {
        foreach ((IReadOnlyList<string> former, IReadOnlyList<string> present) in _before.Owners.Zip(_after.Owners))
        {
            present.Distinct().Count().ShouldBe(2);
            present.ShouldBeSubsetOf([.. former, Third.Name]);
        }

        // 16 partitions have 32 replicas.
        _after.Members.Select(member => member.Partitions).Order().ShouldBe([10, 11, 11]);
        return EnterBarrierAsync("balanced");
    }

    private async Task Must_have_moved_the_keys_with_their_partitions()
    {
        // No read comes first, because it would repair a replica that the transfer has missed.
        EntryKey[] moved = await Third.OwnedAsync(_keys);
        moved.Length.ShouldBeInRange(50, 80);
        await ExpectAloneToHaveAsync(Third, moved);
    }
}
