using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Hints;

/// <summary>Which hints are stored and refused, and the replies.</summary>
public sealed class HintActorTests
{
    private readonly HintWorld _hints = new();

    [Fact]
    public void A_hint_is_acknowledged_only_when_it_is_durable()
    {
        _hints.Cut();
        _hints.Store.Holds = true;
        ulong call = _hints.Keep("k", HintWorld.Set(1));
        _hints.OutcomeOf(call).ShouldBeNull();
        _hints.Read("k").Object.IsEmpty.ShouldBeTrue("it is not durable yet");
        Release();
        _hints.OutcomeOf(call).ShouldBe(ReplicaOutcome.Done);
        _hints.Read("k").Object.ToArray().ShouldBe(SiblingSetCodec.Encode(HintWorld.Set(1)).ToArray());
        _hints.Counted(Counter.HintsStored).ShouldBe(1);
    }

    [Theory]
    [InlineData(true, ReplicaOutcome.Done)]
    [InlineData(false, ReplicaOutcome.OlderRing)]
    public void A_hint_of_a_retired_key_is_acknowledged_only_when_it_is_handed_over(bool isHandedOver, ReplicaOutcome expected)
    {
        _hints.Cut();
        _hints.World.Adopt(_hints.World.Topology with { Epoch = 2, Buckets = new BucketCatalog(2, 1, [new("b", Generation: 2)]) });
        StoreKey key = HintWorld.Key("k");
        ulong call = _hints.World.Ask(_hints.HintsOf(_hints.Holder, key), to =>
            new HintStoreRequest(_hints.Target, key, SiblingSetCodec.Encode(HintWorld.Set(1)), 1, to) { IsHandedOver = isHandedOver });
        _hints.OutcomeOf(call).ShouldBe(expected);
        _hints.Store.KeysIn(StoreSpace.Hints).Length.ShouldBe(0);
    }

    [Fact]
    public void One_merged_object_is_stored_for_all_targets_of_a_key()
    {
        _hints.Cut();
        _hints.World.Disconnect(_hints.Holder, _hints.Other);
        _hints.Keep("k", HintWorld.Set(1));
        _hints.Keep("k", HintWorld.Set(2), _hints.Other);
        HintRecord kept = _hints.Kept("k");
        kept.Targets.ToArray().Select(target => target.Node).ShouldBe([_hints.Target, _hints.Other]);
        kept.Set.Count.ShouldBe(2);
        _hints.Store.KeysIn(StoreSpace.Hints).Length.ShouldBe(1);
    }

    [Fact]
    public void An_object_that_the_hint_already_has_is_not_written_again()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1, 2));
        int writes = _hints.Store.Writes;
        _hints.OutcomeOf(_hints.Keep("k", HintWorld.Set(1))).ShouldBe(ReplicaOutcome.Done);
        _hints.Store.Writes.ShouldBe(writes);
        _hints.Counted(Counter.HintsStored).ShouldBe(1);
    }

    [Fact]
    public void A_hint_that_a_staged_write_includes_waits_for_that_write()
    {
        _hints.Cut();
        _hints.Store.Holds = true;
        _hints.Keep("k", HintWorld.Set(1));
        ulong again = _hints.Keep("k", HintWorld.Set(1));
        _hints.OutcomeOf(again).ShouldBeNull();
        Release();
        _hints.OutcomeOf(again).ShouldBe(ReplicaOutcome.Done);
    }

    [Fact]
    public void Beside_a_refused_write_a_hint_is_acknowledged_only_when_it_is_durable()
    {
        _hints.Cut();
        _hints.Store.Holds = true;
        _hints.Keep("k", HintWorld.Set(1));
        _hints.Store.WriteOutcome = StoreOutcome.Busy;
        ulong refused = _hints.Keep("k", HintWorld.Set(2));
        _hints.OutcomeOf(refused).ShouldBe(ReplicaOutcome.BusyUnsure);
        _hints.Store.WriteOutcome = StoreOutcome.Done;
        ulong again = _hints.Keep("k", HintWorld.Set(2));
        _hints.OutcomeOf(again).ShouldBeNull();
        Release();
        _hints.OutcomeOf(again).ShouldBe(ReplicaOutcome.Done);
        _hints.Kept("k").Set.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(StoreOutcome.Busy, ReplicaOutcome.Busy)]
    [InlineData(StoreOutcome.ReadOnly, ReplicaOutcome.ReadOnly)]
    [InlineData(StoreOutcome.Failed, ReplicaOutcome.StoreFailed)]
    public void A_store_that_does_not_write_is_reported_and_nothing_is_delivered(StoreOutcome store, ReplicaOutcome told)
    {
        _hints.Store.WriteOutcome = store;
        _hints.OutcomeOf(_hints.Keep("k", HintWorld.Set(1))).ShouldBe(told);
        _hints.Backlogs().ShouldBeEmpty();
        _hints.World.Advance(TimeSpan.FromMinutes(1));
        _hints.Merges(_hints.Target).ShouldBe(0);
    }

    [Fact]
    public void An_invalid_hint_is_refused()
    {
        StoreKey key = HintWorld.Key("k");
        ReadOnlyMemory<byte> good = SiblingSetCodec.Encode(HintWorld.Set(1));
        Outcome(key, new byte[] { 1, 2, 3 }, _hints.Target).ShouldBe(ReplicaOutcome.Corrupt, "an object that does not check out");
        Outcome(key, default, _hints.Target).ShouldBe(ReplicaOutcome.Corrupt, "an object that holds nothing");
        Outcome(key, good, _hints.Holder).ShouldBe(ReplicaOutcome.Corrupt, "a hint for the holder itself");
        Outcome(key, good, new NodeId("")).ShouldBe(ReplicaOutcome.Corrupt, "a target without a name");
        var elsewhere = new Address(_hints.Holder, ActorRole.Hints, ((ulong)_hints.World.Ring.PartitionOf(key) + 1) % 8);
        _hints.World.Post(elsewhere, new HintStoreRequest(_hints.Target, key, good, 1, new Address(_hints.Holder, ActorRole.Caller, 77)));
        _hints.World.Run();
        _hints.OutcomeOf(77).ShouldBe(ReplicaOutcome.Corrupt, "a key of another partition");
        _hints.World.Post(elsewhere, new HintReadRequest(key, 1, new Address(_hints.Holder, ActorRole.Caller, 78)));
        _hints.World.Run();
        _hints.World.Reply<ReplicaReadResponse>(78)!.Outcome.ShouldBe(ReplicaOutcome.Corrupt, "a key of another partition");
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();

        ReplicaOutcome? Outcome(StoreKey of, ReadOnlyMemory<byte> bytes, NodeId target) =>
            _hints.OutcomeOf(_hints.Keep(of, bytes, target, _hints.Holder));
    }

    [Fact]
    public void Unexpected_messages_are_ignored()
    {
        Address hints = _hints.HintsOf(_hints.Holder, HintWorld.Key("k"));
        var unknown = new Address(_hints.Other, ActorRole.Request, 5);
        _hints.World.Post(hints, new ReplicaMergeResponse(99, ReplicaOutcome.Done));
        _hints.World.Post(hints, new ReplicaReadResponse(99, ReplicaOutcome.Done, default));
        _hints.World.Post(hints, new ReplicaMergeRequest(HintWorld.Key("k"), default, 1, unknown));
        _hints.World.Run();
        _hints.Backlogs().ShouldBeEmpty();
    }

    [Fact]
    public void A_hint_that_cannot_be_read_is_kept_and_refuses_others_of_its_key()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.Store.Damage(HintWorld.Key("k"), StoreSpace.Hints);
        _hints.Read("k").Outcome.ShouldBe(ReplicaOutcome.Corrupt);
        _hints.OutcomeOf(_hints.Keep("k", HintWorld.Set(2))).ShouldBe(ReplicaOutcome.Corrupt);
        _hints.Store.Recover(HintWorld.Key("k"), StoreSpace.Hints);
        _hints.Kept("k").Set.Count.ShouldBe(1);
        _hints.OutcomeOf(_hints.Keep("k", HintWorld.Set(2))).ShouldBe(ReplicaOutcome.Done);
    }

    [Fact]
    public void Past_the_bound_hints_are_dropped_and_counted()
    {
        var hints = new HintWorld(new HintOptions { BytesMax = 4_000 }, partitions: 1);
        hints.Cut();
        ReplicaOutcome?[] outcomes = [.. Enumerable.Range(0, 20).Select(i => hints.OutcomeOf(hints.Keep($"k{i}", HintWorld.Set(1))))];
        int kept = outcomes.Count(outcome => outcome == ReplicaOutcome.Done);
        kept.ShouldBeInRange(5, 15);
        outcomes[kept..].ShouldAllBe(outcome => outcome == ReplicaOutcome.Busy);
        hints.Store.KeysIn(StoreSpace.Hints).Length.ShouldBe(kept);
        hints.Counted(Counter.HintsDropped).ShouldBe(20 - kept);

        // A replacement of the same size fits the bound.
        hints.OutcomeOf(hints.Keep("k0", HintWorld.Over(HintWorld.Set(1), 2))).ShouldBe(ReplicaOutcome.Done);

        // After the delivery there is room again.
        hints.Mend();
        hints.World.Advance(TimeSpan.FromMinutes(2));
        hints.Cut();
        hints.OutcomeOf(hints.Keep("k19", HintWorld.Set(1))).ShouldBe(ReplicaOutcome.Done);
    }

    [Fact]
    public void Staged_hints_count_against_the_bound()
    {
        var hints = new HintWorld(new HintOptions { BytesMax = 4_000 }, partitions: 1);
        hints.Cut();
        hints.Store.Holds = true;
        ulong[] calls = [.. Enumerable.Range(0, 20).Select(i => hints.Keep($"k{i}", HintWorld.Set(1)))];
        int refused = calls.Count(call => hints.OutcomeOf(call) == ReplicaOutcome.Busy);
        refused.ShouldBeInRange(5, 15);
        hints.Store.Holds = false;
        hints.Store.Release();
        hints.World.Run();
        calls.Count(call => hints.OutcomeOf(call) == ReplicaOutcome.Done).ShouldBe(20 - refused);
    }

    [Fact]
    public void One_object_is_stored_however_small_the_bound()
    {
        var hints = new HintWorld(new HintOptions { BytesMax = 1, ObjectBytesMax = 1_000 }, partitions: 1);
        hints.Cut();
        hints.OutcomeOf(hints.Keep("large", HintWorld.Over(SiblingSet.Empty, 1, bytes: 1_000))).ShouldBe(ReplicaOutcome.Busy);
        hints.OutcomeOf(hints.Keep("k1", HintWorld.Over(SiblingSet.Empty, 1, bytes: 900))).ShouldBe(ReplicaOutcome.Done);
        hints.OutcomeOf(hints.Keep("k2", HintWorld.Set(1))).ShouldBe(ReplicaOutcome.Busy);
    }

    [Fact]
    public void Requests_under_way_are_bounded()
    {
        var hints = new HintWorld(new HintOptions { UnderWayMax = 2 }, partitions: 1);
        hints.Cut();
        hints.Store.Holds = true;
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(i => hints.Keep($"k{i}", HintWorld.Set(1)))];
        hints.OutcomeOf(calls[2]).ShouldBe(ReplicaOutcome.Busy);
        hints.Read("k0").Outcome.ShouldBe(ReplicaOutcome.Busy);
        hints.Store.Holds = false;
        hints.Store.Release();
        hints.World.Run();
        hints.OutcomeOf(hints.Keep("k3", HintWorld.Set(1))).ShouldBe(ReplicaOutcome.Done);
    }

    [Fact]
    public void The_backlog_of_each_target_is_reported()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Advance(TimeSpan.FromSeconds(90));
        HintBacklog backlog = _hints.Backlogs().ShouldHaveSingleItem();
        backlog.Target.ShouldBe(_hints.Target);
        backlog.Keys.ShouldBe(1);
        backlog.Bytes.ShouldBe(SiblingSetCodec.Encode(HintWorld.Set(1)).Length);
        backlog.OldestAge.ShouldBe(TimeSpan.FromSeconds(90));
    }

    private void Release()
    {
        _hints.Store.Holds = false;
        _hints.Store.Release();
        _hints.World.Run();
    }
}
