using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Gossip and phi accrual: heartbeats pass through other nodes, and a node whose heartbeats are late gets no requests.</summary>
public sealed class GossipSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    private const double PhiThreshold = 8;

    private static readonly MultiNodeConfig Config = new()
    {
        Settings = ["--Gossip:IntervalMillis=200", "--Gossip:AcceptablePauseMillis=2000", $"--Gossip:PhiThreshold={PhiThreshold}"],
    };

    private readonly PeerMesh _links = new();
    private EntryKey _key = null!;

    [Fact]
    public async Task Heartbeats_spread_by_gossip_and_a_late_node_is_suspected()
    {
        await using (_links)
        {
            await RunAsync(
                Must_write_to_all_three_nodes,
                Must_hear_of_a_node_through_another_while_their_link_is_cut,
                Must_suspect_a_connected_node_whose_heartbeats_are_late,
                Must_trust_it_again_at_its_next_heartbeat);
        }
    }

    private protected override ClusterShape Adapt(ClusterShape shape) => shape with { MemberFor = _links.MemberFor };

    private async Task Must_write_to_all_three_nodes()
    {
        // The entity of this key is on the first node, so that node's opinion of the third decides.
        _key = await KeysOf("key", 100).ToAsyncEnumerable().FirstAsync(async (key, _) => (await First.OwnersOfAsync(key))[0] == First.Name);
        RunOn(AwaitWriteToAllAsync, First);
        await EnterBarrierAsync("all-reachable");
    }

    private async Task Must_hear_of_a_node_through_another_while_their_link_is_cut()
    {
        _links.Partition([First.Process], [Third.Process]);
        RunOn(role => EventuallyAsync(async () =>
        {
            MemberHealth other = await role.HealthOfAsync(role == First ? Third : First);
            other.State.ShouldBe(MemberState.Disconnected);

            // The link was silent for seconds before it was closed. So this heartbeat came through the second node.
            other.HeartbeatAge.ShouldNotBeNull().ShouldBeLessThan(TimeSpan.FromSeconds(1));
            other.Phi.ShouldBeLessThan(1);
        }), First, Third);
        await EnterBarrierAsync("heard-indirectly");
        _links.Heal();
    }

    // A paused process would lose its connections before phi decides. This one answers every ping, but beats only once in ten seconds.
    private async Task Must_suspect_a_connected_node_whose_heartbeats_are_late()
    {
        await TestConductor.ExitAsync(Third);
        Third.Process.Arguments = [.. Third.Process.Arguments.Select(flag => flag.Replace("IntervalMillis=200", "IntervalMillis=10000"))];
        await Third.Process.RestartAsync();

        RunOn(role => EventuallyAsync(async () =>
        {
            MemberHealth late = await role.HealthOfAsync(Third);
            late.State.ShouldBe(MemberState.Suspected);
            late.Phi.ShouldBeGreaterThanOrEqualTo(PhiThreshold);
            (await WriteToAllAsync(role)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.NotEnoughReplicas);
            (await role.HealthOfAsync(Second)).Phi.ShouldBeLessThan(PhiThreshold);
        }), First);
        await EnterBarrierAsync("third-suspected");
    }

    private async Task Must_trust_it_again_at_its_next_heartbeat()
    {
        RunOn(AwaitWriteToAllAsync, First);
        await EnterBarrierAsync("third-trusted");
    }

    private Task AwaitWriteToAllAsync(Role role) => EventuallyAsync(async () =>
    {
        KvWriteResponse written = await WriteToAllAsync(role);
        written.Error.ShouldBeNull();
        (written.Quorum!.Got, written.Quorum.Coordinator).ShouldBe((3, First.Name));
    });

    private Task<KvWriteResponse> WriteToAllAsync(Role role) => role.AskAsync<KvWriteResponse>(
        role.Region, new KvPut(_key, new PutRequest("all"u8.ToArray(), LastWriteWins: true)) { Options = new RequestOptions(W: 3) });
}
