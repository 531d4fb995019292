using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>The shards of three servers, of which the one with the shard coordinator is killed and comes back.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ShardCoordinatorSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    private static readonly MultiNodeConfig Config = new() { Partitions = 64, Hocon = MultiNodeConfig.QuickDowning };

    private ClusterObserver _observer = null!;

    [Fact]
    public Task Shards_survive_their_coordinator_and_return_to_a_killed_server() => RunAsync(
        Must_place_the_shards,
        Must_move_the_shards_of_a_downed_coordinator_and_return_them,
        Must_replace_a_coordinator_that_is_back_before_it_is_downed);

    private async Task Must_place_the_shards()
    {
        _observer = await JoinClusterAsync(Roles);
        Output.WriteLine(await _observer.UntilShardsFollowTheRingAsync(Roles));
        await WriteAndReadByKeyAsync(Roles, "whole");
    }

    private async Task Must_move_the_shards_of_a_downed_coordinator_and_return_them()
    {
        Role killed = _observer.Oldest[0];
        Role[] others = [.. Roles.Except([killed])];
        await TestConductor.ExitAsync(killed);
        await EnterBarrierAsync($"{killed}-killed");
        await _observer.UntilMembersAsync(others);
        await EnterBarrierAsync($"{killed}-downed");
        Output.WriteLine(await _observer.UntilShardsFollowTheRingAsync(others));
        await WriteAndReadByKeyAsync(others, $"without-{killed}");
        await AwaitNothingStagedAsync(others[0]);

        await BackAsync(killed);
        await AwaitNothingStagedAsync(others[0]);
        await WriteAndReadByKeyAsync(Roles, $"{killed}-is-back");
    }

    private async Task Must_replace_a_coordinator_that_is_back_before_it_is_downed()
    {
        Role killed = _observer.Oldest[0];
        await TestConductor.ExitAsync(killed);
        await BackAsync(killed);
        await WriteAndReadByKeyAsync(Roles, $"{killed}-is-back-at-once");
    }

    private async Task BackAsync(Role killed)
    {
        int? former = _observer.IncarnationOf(killed);
        var watch = Stopwatch.StartNew();
        await TestConductor.RestartAsync(killed);
        await Wait.UntilAsync($"{killed} has a new member", () => _observer.IncarnationOf(killed) is { } present && present != former);
        await _observer.UntilMembersAsync(Roles);
        string placed = await _observer.UntilShardsFollowTheRingAsync(Roles);
        Output.WriteLine($"{killed} has its shards back {watch.Elapsed.TotalSeconds:0.0} s after its start: {placed}");
    }

    private Task AwaitNothingStagedAsync(Role at) =>
        TopologyView.UntilAsync(at.Process, "nothing is staged", topology => topology.IsSettledAs(TestConductor.Servers.Nodes));

    private async Task WriteAndReadByKeyAsync(Role[] roles, string prefix)
    {
        EntryKey[] keys = KeysOf(prefix, 40);
        foreach (EntryKey key in keys)
        {
            _observer.Region.Tell(key.Put(key.NameText), TestActor);
            (await ExpectMsgAsync<KvWriteResponse>()).Error.ShouldBeNull();
        }

        RunOn(async role =>
        {
            foreach (EntryKey key in keys)
                (await role.AskAsync<KvGetResponse>(role.Region, new KvGet(key))).Values().ShouldBe([key.NameText]);
        }, roles);
        await EnterBarrierAsync(prefix);
    }
}
