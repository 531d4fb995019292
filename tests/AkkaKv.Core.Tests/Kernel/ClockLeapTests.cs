using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Kernel;

public sealed class ClockLeapTests
{
    private const long Hour = TimeSpan.MillisecondsPerHour;

    private ClusterClock _clock = ClusterClock.Own;
    private DateTimeOffset _wall = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private TimeSpan _now;

    public ClockLeapTests() => Pass(minutes: 1);

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_time_stays_recent_for_the_span_that_is_asked_about_whatever_leaps_follow(int hours)
    {
        DateTimeOffset first = _wall, second = _wall = _wall.AddHours(hours);
        IsRecent(first).ShouldBeTrue();
        Pass(minutes: 6);
        DateTimeOffset third = _wall;
        _wall = _wall.AddHours(2 * hours);
        Pass(minutes: 2);

        (IsRecent(first), IsRecent(second), IsRecent(third), IsRecent(third, minutes: 1)).ShouldBe((true, true, true, false));
        Pass(minutes: 3);
        (IsRecent(first), IsRecent(second), IsRecent(third)).ShouldBe((false, false, true));
        Pass(minutes: 6);
        IsRecent(third).ShouldBeFalse();
    }

    [Fact]
    public void A_clock_that_dips_again_and_again_does_not_keep_other_times_recent()
    {
        DateTimeOffset first = _wall;
        for (int minute = 0; minute < 12; minute++)
        {
            _wall = _wall.AddHours(minute % 2 == 0 ? -1 : 1);
            Pass(minutes: 1);
        }

        (IsRecent(first), IsRecent(first.AddMinutes(10.5 - 60))).ShouldBe((false, true));
    }

    [Fact]
    public void The_time_of_an_outvoted_member_is_recent_because_it_uses_it_after_a_start()
    {
        long own = (_wall - _now).ToUnixTimeMilliseconds();

        _clock = new ClusterClock([own - Hour, own + 100], [], members: 3, _now).After(_clock, _wall, _now);

        (IsRecent(_wall), IsRecent(_wall.AddHours(-1)), IsRecent(_wall.AddHours(-0.5))).ShouldBe((true, true, false));
        _clock.History.Clocks.Length.ShouldBe(2);
    }

    private bool IsRecent(DateTimeOffset time, int minutes = 10) =>
        new RecentTimes(_clock.History, _now).Include(time.ToUnixTimeMilliseconds(), TimeSpan.FromMinutes(minutes));

    private void Pass(int minutes)
    {
        for (int second = 0; second < 60 * minutes; second++)
        {
            (_wall, _now) = (_wall.AddSeconds(1), _now + TimeSpan.FromSeconds(1));
            _clock = _clock.After(_clock, _wall, _now);
        }
    }
}
