using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Anti-entropy: a node that has missed writes and their hints gets them from a comparison of Merkle trees.</summary>
public sealed class MerkleTreeSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    // The hints expire, and no key is read before the end. So only a comparison can repair a replica.
    private static readonly MultiNodeConfig Config = new() { Settings = ["--Hints:LifetimeSeconds=1"] };

    private readonly EntryKey[] _shared = KeysOf("shared", 300);
    private readonly EntryKey[] _missed = KeysOf("missed", 10);

    [Fact]
    public Task A_comparison_moves_only_the_keys_that_a_node_has_missed() => RunAsync(
        Must_write_to_all_replicas,
        Must_lose_the_hints_for_a_dead_node,
        Must_move_only_the_missed_keys_when_the_node_returns);

    private async Task Must_write_to_all_replicas()
    {
        await PutAllAsync(_shared, new RequestOptions(W: 3));
        await EnterBarrierAsync("replicas-equal");
    }

    private async Task Must_lose_the_hints_for_a_dead_node()
    {
        await TestConductor.ExitAsync(Third);
        await PutAllAsync(_missed, RequestOptions.Default);
        RunOn(role => EventuallyAsync(async () => (await role.HintsAsync()).ShouldBe(0)), First, Second);
        await EnterBarrierAsync("hints-expired");
    }

    private async Task Must_move_only_the_missed_keys_when_the_node_returns()
    {
        long before = await CountAsync("exchange_keys_moved", First, Second);
        long delivered = await CountAsync("hints_delivered", First, Second);
        await TestConductor.RestartAsync(Third);
        await EventuallyAsync(async () => (await MovedAsync()).ShouldBeGreaterThanOrEqualTo(_missed.Length));
        await EnterBarrierAsync("compared-without-a-command");

        RunOn(RepairAsync, Third);
        RunOn(async role =>
        {
            RepairInfo again = await RepairAsync(role);
            (again.PartitionsDone, again.DifferingKeys, again.BytesMoved).ShouldBe((Config.Partitions, 0, 0));
        }, Third);
        await EnterBarrierAsync("trees-equal");

        // Both other owners may send a key at the same time, and the returned one may fetch it from both.
        (await MovedAsync()).ShouldBeInRange(_missed.Length, 4 * _missed.Length);
        (await CountAsync("hints_delivered", Roles)).ShouldBe(delivered);
        await ExpectAloneToHaveAsync(Third, _missed);

        async Task<long> MovedAsync() => await CountAsync("exchange_keys_moved", Roles) - before;
    }

    private static async Task<long> CountAsync(string counter, params Role[] roles) =>
        (await Task.WhenAll(roles.Select(role => role.CounterAsync(counter)))).Sum();

    private static async Task<RepairInfo> RepairAsync(Role role)
    {
        (await role.Diagnostics.StartRepairAsync()).Error.ShouldBeNull();
        return await Wait.ForAsync(
            $"{role} has compared its partitions",
            async () => (await role.Diagnostics.RepairAsync()).Value.Repair is { FinishedAt: not null } done ? done : null);
    }
}
