using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Tests.Hints;

/// <summary>A hundred hints for an absent target, of which the partition lists four in memory.</summary>
public sealed class UnlistedHintTests
{
    private static readonly HintOptions FourListed = new() { ListedKeysMax = 4, BatchKeysMax = 4, SpreadMax = TimeSpan.FromSeconds(1) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_are_reported_and_each_is_delivered_once(bool restarts)
    {
        HintWorld hints = Fill(FourListed);
        if (restarts)
            hints.World.Restart(hints.Holder);
        hints.World.Trace.Clear();
        hints.World.Advance(TimeSpan.FromSeconds(30));
        hints.World.Trace.ShouldNotContain(entry => entry.From.Role == ActorRole.Hints && entry.To.Role == ActorRole.Store);
        hints.Backlogs().ShouldHaveSingleItem().Keys.ShouldBe(100);

        hints.Mend();
        hints.World.Advance(TimeSpan.FromSeconds(30));

        (hints.Merges(hints.Target), hints.World.Stores[hints.Target].Keys(), hints.Store.Keys(StoreSpace.Hints)).ShouldBe((100, 100, 0));
        hints.Backlogs().ShouldBeEmpty();
    }

    [Fact]
    public void They_keep_no_other_target_waiting()
    {
        HintWorld hints = Fill(FourListed);
        for (int key = 90; key < 110; key++)
            hints.Keep($"key-{key}", HintWorld.Set(1), hints.Other);

        hints.World.Advance(TimeSpan.FromSeconds(15));

        hints.World.Stores[hints.Other].Keys().ShouldBe(20);
        hints.Backlogs().ShouldHaveSingleItem().Keys.ShouldBe(100);
    }

    [Fact]
    public void Hints_that_cannot_be_delivered_give_their_places_to_the_others()
    {
        HintWorld hints = Fill(FourListed with { BatchTimeout = TimeSpan.FromSeconds(1) });
        StoreKey[] stuck = [.. Enumerable.Range(0, 8).Select(key => HintWorld.Key($"key-{key}"))];
        hints.World.Loses = (_, _, message) => message is ReplicaMergeRequest merge && stuck.Contains(merge.Key);
        hints.Mend();

        hints.World.Advance(TimeSpan.FromSeconds(60));

        hints.Store.KeysIn(StoreSpace.Hints).ShouldBe(stuck, ignoreOrder: true);
    }

    [Fact]
    public void They_count_against_the_bound()
    {
        Fill(FourListed with { BytesMax = 20_000 }).Store.Keys(StoreSpace.Hints)
            .ShouldBe(Fill(new HintOptions { BytesMax = 20_000 }).Store.Keys(StoreSpace.Hints));
    }

    [Fact]
    public void They_expire_after_their_lifetime_although_the_wall_clock_leaps()
    {
        HintWorld hints = Fill(FourListed with { Lifetime = TimeSpan.FromSeconds(60) });
        hints.World.WallNow += TimeSpan.FromDays(1);
        hints.World.Advance(TimeSpan.FromSeconds(55));
        hints.Store.Keys(StoreSpace.Hints).ShouldBe(100);

        hints.World.Advance(TimeSpan.FromSeconds(30));

        hints.Counted(Counter.HintsExpired).ShouldBe(100);
        hints.Backlogs().ShouldBeEmpty();
    }

    private static HintWorld Fill(HintOptions options)
    {
        var hints = new HintWorld(options, partitions: 1);
        hints.Cut();
        for (int key = 0; key < 100; key++)
            hints.Keep($"key-{key}", HintWorld.Set(1));
        return hints;
    }
}
