using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Hints;

/// <summary>The delivery of hints to their targets.</summary>
public sealed class HintReplayTests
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
    public void A_target_that_returns_gets_all_hints_and_none_is_left()
    {
        _hints.Cut();
        for (int i = 0; i < 10; i++)
            _hints.Keep($"k{i}", HintWorld.Set(i));
        _hints.World.Advance(TimeSpan.FromMinutes(1));
        _hints.Merges(_hints.Target).ShouldBe(0, "it is not reachable");
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(5));
        for (int i = 0; i < 10; i++)
            _hints.Held(_hints.Target, $"k{i}").Includes(HintWorld.Set(i)).ShouldBeTrue();
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
        _hints.Backlogs().ShouldBeEmpty();
        _hints.Counted(Counter.HintsDelivered).ShouldBe(10);
        _hints.World.Advance(TimeSpan.FromSeconds(20));
        _hints.World.TimersUnderWay.ShouldBe(0, "nothing runs where nothing is kept");
    }

    [Fact]
    public void At_most_one_batch_is_under_way()
    {
        _hints.Cut();
        for (int i = 0; i < 10; i++)
            _hints.Keep($"k{i}", HintWorld.Set(i));
        _hints.World.Loses = (_, _, message) => message is ReplicaMergeResponse;
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Merges(_hints.Target).ShouldBe(4);
    }

    [Fact]
    public void Batches_begin_small_grow_while_the_target_is_quick_and_shrink_when_it_is_late()
    {
        var hints = new HintWorld(Quick with { BatchKeysMax = 64 }, partitions: 1);
        hints.Cut();
        for (int i = 0; i < 300; i++)
            hints.Keep($"k{i}", HintWorld.Set(1));
        hints.Mend();
        TestStore target = hints.World.Stores[hints.Target];
        target.Holds = true;

        int[] lateMillis = [0, 0, 0, 600, 600, 300, 0];
        lateMillis.Select(NextBatch).ToArray().ShouldBe([8, 16, 32, 64, 32, 16, 16]);

        int NextBatch(int millis)
        {
            int before = hints.Merges(hints.Target);
            for (int step = 0; step < 200 && hints.Merges(hints.Target) == before; step++)
                hints.World.Advance(TimeSpan.FromMilliseconds(10));
            hints.World.Advance(TimeSpan.FromMilliseconds(millis));
            target.Release();
            hints.World.Run();
            return hints.Merges(hints.Target) - before;
        }
    }

    [Fact]
    public void The_bytes_under_way_are_bounded_and_a_large_object_travels_alone()
    {
        var hints = new HintWorld(Quick with { BatchBytesMax = 100 }, partitions: 1);
        hints.Cut();
        for (int i = 0; i < 3; i++)
            hints.Keep($"k{i}", HintWorld.Over(SiblingSet.Empty, 1, bytes: 500));
        hints.World.Loses = (_, _, message) => message is ReplicaMergeResponse;
        hints.Mend();
        hints.World.Advance(TimeSpan.FromSeconds(1.5));
        hints.Merges(hints.Target).ShouldBe(1);
        hints.World.Loses = (_, _, _) => false;
        hints.World.Advance(TimeSpan.FromSeconds(20));
        hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void A_reachable_target_does_not_wait_for_a_silent_one()
    {
        _hints.Cut();
        _hints.World.Disconnect(_hints.Holder, _hints.Other);
        for (int i = 0; i < 3; i++)
            _hints.Keep($"k{i}", HintWorld.Set(i));
        _hints.Keep("k9", HintWorld.Set(9), _hints.Other);
        _hints.World.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node == _hints.Target;
        _hints.Mend();
        _hints.World.Connect(_hints.Holder, _hints.Other);
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Backlogs().ShouldHaveSingleItem().Target.ShouldBe(_hints.Target);
        _hints.Held(_hints.Other, "k9").Count.ShouldBe(1);
    }

    [Theory]
    [InlineData(StoreOutcome.Busy)]
    [InlineData(StoreOutcome.ReadOnly)]
    [InlineData(StoreOutcome.Failed)]
    public void A_target_that_refuses_gets_deliveries_less_and_less_often(StoreOutcome outcome)
    {
        _hints.World.Stores[_hints.Target].WriteOutcome = outcome;
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Advance(TimeSpan.FromSeconds(60));
        int minute = _hints.Merges(_hints.Target);
        minute.ShouldBeInRange(4, 9);
        _hints.World.Advance(TimeSpan.FromMinutes(10));
        (_hints.Merges(_hints.Target) - minute).ShouldBeInRange(9, 21);
        _hints.World.Stores[_hints.Target].WriteOutcome = StoreOutcome.Done;
        _hints.World.Advance(TimeSpan.FromMinutes(1.1));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void An_acknowledgement_that_comes_after_the_batch_was_given_up_changes_nothing()
    {
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Stores[_hints.Target].Holds = true;
        _hints.World.Advance(TimeSpan.FromSeconds(3.1));
        _hints.Merges(_hints.Target).ShouldBe(1);
        _hints.World.Stores[_hints.Target].Release();
        _hints.World.Run();
        _hints.Store.KeysIn(StoreSpace.Hints).Length.ShouldBe(1, "the reply belongs to no delivery any more");
        _hints.World.Stores[_hints.Target].Holds = false;
        _hints.World.Advance(TimeSpan.FromSeconds(5));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void A_target_that_becomes_unreachable_gets_nothing_until_it_returns()
    {
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Loses = (_, _, message) => message is ReplicaMergeResponse;
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Merges(_hints.Target).ShouldBe(1);
        _hints.Cut();
        _hints.World.Loses = (_, _, _) => false;
        _hints.World.Advance(TimeSpan.FromMinutes(5));
        _hints.Merges(_hints.Target).ShouldBe(1);
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void A_hint_that_changes_during_its_delivery_is_delivered_again()
    {
        _hints.Keep("k", HintWorld.Set(1));
        TestHolds(true);
        _hints.World.Advance(TimeSpan.FromSeconds(1.1));
        _hints.Keep("k", HintWorld.Set(2));
        TestHolds(false);
        _hints.Kept("k").IsFor(_hints.Target).ShouldBeTrue();
        _hints.World.Advance(TimeSpan.FromSeconds(2));
        _hints.Held(_hints.Target, "k").Includes(HintWorld.Set(1, 2)).ShouldBeTrue();
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void A_hint_is_still_there_after_a_crash_between_its_delivery_and_its_removal()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.Store.Holds = true;
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Held(_hints.Target, "k").Count.ShouldBe(1);
        _hints.World.Restart(_hints.Holder);
        _hints.Store.Holds = false;
        _hints.Backlogs().ShouldHaveSingleItem().Keys.ShouldBe(1);
        _hints.World.Advance(TimeSpan.FromSeconds(1.5));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
        _hints.Merges(_hints.Target).ShouldBe(2);
    }

    [Fact]
    public void A_store_that_does_not_remove_is_retried_with_pauses()
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.Store.WriteOutcome = StoreOutcome.ReadOnly;
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(60));
        _hints.Merges(_hints.Target).ShouldBeInRange(2, 60);
        _hints.Store.WriteOutcome = StoreOutcome.Done;
        _hints.World.Advance(TimeSpan.FromSeconds(60));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
    }

    [Fact]
    public void Hints_of_earlier_processes_are_found_again()
    {
        var hints = new HintWorld(Quick);
        hints.Cut();
        for (int i = 0; i < 50; i++)
            hints.Keep($"k{i}", HintWorld.Set(1));
        hints.World.Restart(hints.Holder);
        hints.Backlogs().Sum(backlog => backlog.Keys).ShouldBe(50);
        hints.Mend();
        hints.World.Advance(TimeSpan.FromSeconds(30));
        hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
        hints.Counted(Counter.HintsDelivered).ShouldBe(50);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hint_that_could_not_be_read_for_a_while_is_delivered_after_the_others(bool isRestarted)
    {
        _hints.Cut();
        for (int i = 0; i < 5; i++)
            _hints.Keep($"k{i}", HintWorld.Set(1));
        _hints.Store.Damage(HintWorld.Key("k2"), StoreSpace.Hints);
        if (isRestarted)
            _hints.World.Restart(_hints.Holder);
        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromSeconds(30));
        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBe([HintWorld.Key("k2")]);

        _hints.Store.Recover(HintWorld.Key("k2"), StoreSpace.Hints);
        _hints.World.Advance(TimeSpan.FromMinutes(3));

        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
        _hints.Held(_hints.Target, "k2").Count.ShouldBe(1);
        _hints.Counted(Counter.HintsDropped).ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hint_whose_record_stays_damaged_is_replaced_by_what_the_owners_hold(bool isRestarted)
    {
        _hints.Cut();
        _hints.Keep("k", HintWorld.Set(1));
        _hints.World.Stores[_hints.Other].Set(HintWorld.Key("k"), SiblingSetCodec.Encode(HintWorld.Set(1, 2)));
        _hints.Store.Damage(HintWorld.Key("k"), StoreSpace.Hints);
        if (isRestarted)
            _hints.World.Restart(_hints.Holder);
        _hints.World.Advance(TimeSpan.FromMinutes(5));
        _hints.Store.KeysIn(StoreSpace.Hints).Length.ShouldBe(1, "an owner has not replied");

        _hints.Mend();
        _hints.World.Advance(TimeSpan.FromMinutes(5));

        _hints.Store.KeysIn(StoreSpace.Hints).ShouldBeEmpty();
        _hints.Held(_hints.Target, "k").Count.ShouldBe(2);
    }

    [Fact]
    public void A_returning_node_does_not_get_hints_of_all_partitions_at_once()
    {
        var hints = new HintWorld(new HintOptions { SpreadMax = TimeSpan.FromSeconds(10) }, partitions: 64);
        hints.Cut();
        for (int i = 0; i < 400; i++)
            hints.Keep($"k{i}", HintWorld.Set(1));
        hints.Mend();
        for (int second = 1; second <= 9; second++)
        {
            hints.World.Trace.Clear();
            hints.World.Advance(TimeSpan.FromSeconds(1));
            hints.Merges(hints.Target).ShouldBeInRange(1, 150, $"second {second}");
        }
    }

    private void TestHolds(bool holds)
    {
        _hints.World.Stores[_hints.Target].Holds = holds;
        if (holds)
            return;
        _hints.World.Stores[_hints.Target].Release();
        _hints.World.Run();
    }
}
