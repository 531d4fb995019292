using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Replicas and shards: the entity of a key runs on its first owner, and the next owner takes over with its own replica.</summary>
public sealed class ShardSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    private static readonly MultiNodeConfig Config = new() { Hocon = MultiNodeConfig.NoDowning };

    private readonly EntryKey[] _keys = KeysOf("key", 30);
    private ClusterObserver _observer = null!;

    [Fact]
    public Task Shards_follow_the_ring_and_move_to_the_next_replica_of_a_downed_node() => RunAsync(
        Must_place_each_shard_on_its_first_owner,
        Must_route_from_every_region_to_the_same_entity,
        Must_serve_the_shards_of_a_downed_node_from_their_other_replicas);

    private async Task Must_place_each_shard_on_its_first_owner()
    {
        _observer = await JoinClusterAsync(Roles);
        Output.WriteLine(await _observer.UntilShardsFollowTheRingAsync(Roles));
        foreach (EntryKey key in _keys)
        {
            _observer.Region.Tell(key.Put(key.NameText), TestActor);
            KvWriteResponse written = await ExpectMsgAsync<KvWriteResponse>();
            written.Error.ShouldBeNull();
            written.Quorum!.Coordinator.ShouldBe((await First.OwnersOfAsync(key))[0]);
        }

        await EnterBarrierAsync("written-through-the-proxy");
    }

    private async Task Must_route_from_every_region_to_the_same_entity()
    {
        RunOn(role => ExpectEntitiesAmongAsync(role, Roles), Roles);
        await EnterBarrierAsync("read-through-each-region");
    }

    private async Task Must_serve_the_shards_of_a_downed_node_from_their_other_replicas()
    {
        // The youngest, because ShardCoordinatorSpec kills the oldest.
        Role killed = _observer.Oldest[^1];
        Role[] others = [.. Roles.Except([killed])];
        await TestConductor.ExitAsync(killed);
        _observer.Cluster.Down(killed.Address);
        await _observer.UntilMembersAsync(others);
        Output.WriteLine(await _observer.UntilShardsFollowTheRingAsync(others));
        await EnterBarrierAsync($"{killed}-removed");

        RunOn(role => ExpectEntitiesAmongAsync(role, others), others);
        await EnterBarrierAsync("read-from-the-other-replicas");
    }

    private async Task ExpectEntitiesAmongAsync(Role role, Role[] alive)
    {
        var hosts = new HashSet<Role>();
        foreach (EntryKey key in _keys)
        {
            PlacementInfo place = (await role.Diagnostics.PlacementAsync(key)).Value;
            Role host = place.Owners.SelectMany(owner => alive.Where(one => one.Name == owner.Name)).First();
            hosts.Add(host);

            (await role.AskAsync<KvGetResponse>(role.Region, new KvGet(key))).Values().ShouldBe([key.NameText]);
            role.Probe.LastSender.Path.ToString().ShouldBe($"{host.Region}/{place.Partition}/{place.Partition}");
        }

        hosts.ShouldBe(alive, ignoreOrder: true);
    }
}
