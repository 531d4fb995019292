using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Structures;

public sealed class LeapTests
{
    private const long Year = 365 * TimeSpan.MillisecondsPerDay;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_update_counts_once_after_a_leap_if_the_owner_knows_it_or_no_write_came_between(bool knowsLeap)
    {
        var owner = new Owner(1) { BytesMax = 1000 };
        Update update = new Update { Id = "once" }.Increment("/n");
        owner.Run(update);

        owner.Now += Year;
        if (knowsLeap)
            WriteAfterLeap(owner);

        owner.Run(update).ShouldBe("[1]");
    }

    [Fact]
    public void An_id_from_a_dip_of_the_time_stays_and_does_not_fill_the_key_with_old_ones()
    {
        var owner = new Owner(1) { BytesMax = 2000 };
        Update update = new Update { Id = "dip" }.Increment("/n");
        owner.Run(update);
        owner.Now += Year;

        for (int id = 0; id < 100; id++, owner.Now += TimeSpan.MillisecondsPerHour)
        {
            WriteAfterLeap(owner);
            owner.Run(new Update { Id = $"{id}" }.Increment("/n"));
        }

        owner.Run(update).ShouldBe("[1]");
    }

    [Fact]
    public void While_a_clock_is_unknown_ids_go_only_when_their_space_is_needed()
    {
        var owner = new Owner(1) { BytesMax = 2000 };
        owner.Adjust = write => write with { Recent = default(RecentTimes) with { IsPartial = true } };
        Update update = new Update { Id = "unseen" }.Increment("/n");
        owner.Run(update);
        owner.Now += Year;
        owner.Run(new Update().Set("/other", 1));
        owner.Run(update).ShouldBe("[1]");

        for (int id = 0; id < 100; id++, owner.Now += TimeSpan.MillisecondsPerHour)
            owner.Run(new Update { Id = $"{id}" }.Increment("/n")).ShouldBe($"[{id + 2}]");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reset_outlasts_a_leap(bool isClockKnown)
    {
        (Owner a, Owner b, _) = Owner.Three();
        a.Run(new Update().Increment("/n", 100));
        Owner.Sync(a, b);
        b.Run(new Update().Reset("/n"));
        a.Run(new Update().Increment("/n"));

        b.Now += Year;
        WriteAfterLeap(b, isClockKnown);

        Owner.Sync(a, b).ShouldBe("{'n':{'$counter':1},'other':1}");
    }

    private static void WriteAfterLeap(Owner owner, bool isClockKnown = true)
    {
        ClockHistory history = ClockHistory.Empty.With(isClockKnown ? [Owner.Start, owner.Now] : [owner.Now], default);
        var recent = new RecentTimes(history, default) { IsPartial = !isClockKnown };
        owner.Adjust = write => write with { Recent = recent };
        owner.Run(new Update().Set("/other", 1));
    }
}
