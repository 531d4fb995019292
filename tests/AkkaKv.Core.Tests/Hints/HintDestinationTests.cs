using AkkaKv.Api;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Hints;

/// <summary>Which nodes get a hint while the members and the owners change.</summary>
public sealed class HintDestinationTests
{
    private static readonly HintOptions Quick = new()
    {
        SpreadMax = TimeSpan.FromSeconds(1),
        Pause = TimeSpan.FromMilliseconds(100),
        BatchKeysMax = 4,
        BatchTimeout = TimeSpan.FromSeconds(2),
    };

    private readonly HintWorld _hints = new(Quick, partitions: 1);

    [Fact]
    public void Hints_for_a_former_member_go_to_all_owners_once_all_are_reachable()
    {
        var hints = new HintWorld(Quick);
        hints.World.Adopt(hints.World.TopologyOf(2, [1, 3]));
        hints.World.Disconnect(hints.Holder, hints.Other);
        hints.Keep("k", HintWorld.Set(1));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().Length.ShouldBe(1, "an owner is down");
        hints.World.Connect(hints.Holder, hints.Other);
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Held(hints.Holder, "k").Count.ShouldBe(1, "the holder is an owner, too");
        hints.Held(hints.Other, "k").Count.ShouldBe(1);
        hints.Held(hints.Target, "k").Count.ShouldBe(0);
        hints.Counted(Counter.HintsDelivered).ShouldBe(1);
    }

    [Fact]
    public void A_member_that_is_no_owner_any_more_gets_updates_of_its_copies_and_no_new_copy()
    {
        var hints = new HintWorld(Quick);
        hints.World.Adopt(hints.World.TopologyOf(2, [1, 2, 3]) with { ReplicaCount = 1 });
        string[] keys = [.. Enumerable.Range(0, 40).Select(i => $"k{i}").Where(key => IsOwnedBy(hints, key, hints.Other))];
        keys.Length.ShouldBeGreaterThan(1);
        hints.World.Ask(new Address(hints.Target, ActorRole.Replica, (ulong)hints.World.Ring.PartitionOf(HintWorld.Key(keys[0]))), caller =>
            new ReplicaMergeRequest(HintWorld.Key(keys[0]), SiblingSetCodec.Encode(HintWorld.Set(1)), 1, caller));
        hints.Keep(keys[0], HintWorld.Set(1, 2));
        hints.Keep(keys[1], HintWorld.Set(1, 2));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Held(hints.Target, keys[0]).Includes(HintWorld.Set(1, 2)).ShouldBeTrue("an old copy would keep a deleted key from being forgotten");
        hints.Held(hints.Target, keys[1]).Count.ShouldBe(0);
        hints.Held(hints.Other, keys[1]).Includes(HintWorld.Set(1, 2)).ShouldBeTrue();
    }

    [Fact]
    public void A_further_owner_gets_the_new_key_that_a_write_has_counted_for_it()
    {
        var hints = new HintWorld(Quick, nodes: 5);
        TestWorld world = hints.World;
        world.Adopt(world.Topology with { Epoch = 2 });
        PreferenceList owners = world.Ring.OwnersOf(world.Ring.PartitionOf(HintWorld.Key("k")), 4);
        NodeId[] others = [.. world.Nodes.Where(node => node != owners[3])];
        Array.ForEach(others, node => world.Disconnect(node, owners[3]));

        world.Put(owners[0], EntryKey.FromText("b", "k"), "v", options: new RequestOptions { N = 4, W = 4 }).Error.ShouldBeNull();
        Array.ForEach(others, node => world.Connect(node, owners[3]));
        world.Advance(TimeSpan.FromMinutes(1));

        hints.Held(owners[3], "k").Count.ShouldBe(1);
        others.SelectMany(node => hints.Backlogs(node)).ShouldBeEmpty();
    }

    [Fact]
    public void A_member_that_is_no_owner_by_the_N_of_the_write_any_more_gets_no_new_copy()
    {
        var hints = new HintWorld(Quick, nodes: 5);
        StoreKey key = HintWorld.Key("k");
        PreferenceList walk = hints.World.Ring.OwnersOf(hints.World.Ring.PartitionOf(key), 5);
        hints.World.Ask(hints.HintsOf(walk[0], key), to =>
            new HintStoreRequest(walk[4], key, SiblingSetCodec.Encode(HintWorld.Set(1)), 1, to) { LargerN = 4 });
        hints.World.Advance(TimeSpan.FromMinutes(1));

        (hints.Held(walk[4], key).Count, hints.Held(walk[1], key).Count).ShouldBe((0, 1), "no delete would reach that copy");
        hints.Backlogs(walk[0]).ShouldBeEmpty();
    }

    private static bool IsOwnedBy(HintWorld hints, string key, NodeId node)
    {
        RingSnapshot ring = RingSnapshot.Of(hints.World.TopologyOf(2, [1, 2, 3]) with { ReplicaCount = 1 });
        return ring.Owns(node, ring.PartitionOf(HintWorld.Key(key)));
    }

    // The holder was declared dead but lives, and its ring is old: by that ring the target is an owner.
    [Fact]
    public void A_destination_with_a_newer_ring_refuses_a_delivery_of_an_older_one()
    {
        var hints = new HintWorld(Quick);
        hints.Cut();
        hints.Keep("k", HintWorld.Set(1));
        RingTopology newer = hints.World.TopologyOf(2, [1, 2, 3]);
        hints.World.Adopt(newer, hints.Target);
        hints.Mend();
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Held(hints.Target, "k").Count.ShouldBe(0);
        hints.Backlogs().Length.ShouldBe(1, "it is kept until the holder knows where it belongs");
        hints.World.Adopt(newer);
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Held(hints.Target, "k").Count.ShouldBe(1);
    }

    [Fact]
    public void After_a_restart_hints_wait_for_the_first_ring()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Loses = static (_, to, message) => to.Role == ActorRole.Hints && message is RingChanged;
        _hints.World.Restart(_hints.Holder);
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromMinutes(1));
        _hints.Merges(_hints.Target).ShouldBe(0);
        _hints.World.Loses = static (_, _, _) => false;
        _hints.World.Adopt(_hints.World.TopologyOf(2, [1, 2, 3]));
        _hints.World.Advance(TimeSpan.FromMinutes(1));
        _hints.Held(_hints.Target, "k").Count.ShouldBe(1);
    }

    [Fact]
    public void Hints_for_an_owner_in_the_second_half_of_the_ring_go_to_that_owner_alone()
    {
        var hints = new HintWorld(Quick);
        hints.World.Adopt(hints.World.TopologyOf(2, [1, 3], second: [1, 2, 3]));
        hints.Keep("k", HintWorld.Set(1));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Held(hints.Target, "k").Count.ShouldBe(1);
        hints.Held(hints.Other, "k").Count.ShouldBe(0);
    }

    [Fact]
    public void A_node_that_leaves_hands_undelivered_hints_to_a_member_that_stays()
    {
        var hints = new HintWorld(Quick);
        hints.Cut();
        hints.Keep("k", HintWorld.Set(1));
        hints.World.Adopt(hints.World.TopologyOf(2, [2, 3], second: [1, 2, 3]));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().Length.ShouldBe(1, "it still belongs");
        hints.World.Adopt(hints.World.TopologyOf(3, [2, 3]));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Counted(Counter.HintsStored).ShouldBe(2, "here, and then there");
        hints.Held(hints.Target, "k").Includes(HintWorld.Set(1)).ShouldBeTrue("the other one reaches the target");
    }

    [Fact]
    public void A_member_takes_handed_over_hints_past_its_bound()
    {
        var hints = new HintWorld(Quick with { BytesMax = 1 }, partitions: 1);
        hints.Cut();
        hints.World.Disconnect(hints.Other, hints.Target);
        hints.Keep("k", HintWorld.Set(1));
        hints.Keep("o", HintWorld.Set(1), holder: hints.Other);
        hints.World.Adopt(hints.World.TopologyOf(2, [2, 3]));
        hints.World.Advance(TimeSpan.FromMinutes(1));
        hints.Backlogs().ShouldBeEmpty();
        hints.Backlogs(hints.Other).ShouldHaveSingleItem().Keys.ShouldBe(2);
    }

    [Fact]
    public void Handed_over_hints_that_one_member_refuses_go_to_another()
    {
        var hints = new HintWorld(Quick, nodes: 4);
        hints.Cut();
        hints.Keep("k", HintWorld.Set(1));
        hints.World.Loses = (_, to, message) => message is HintStoreRequest && to.Node == hints.Other;
        hints.World.Adopt(hints.World.TopologyOf(2, [2, 3, 4]));
        hints.World.Advance(TimeSpan.FromMinutes(2));
        hints.Backlogs().ShouldBeEmpty();
        hints.Held(hints.Target, "k").Count.ShouldBe(1);
    }
}
