using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Kernel;

public sealed class ClockLeapTests
{
    private const long Hour = TimeSpan.MillisecondsPerHour;

    private ClusterClock _clock = ClusterClock.Own;
    private DateTimeOffset _wall = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private TimeSpan _now;

    public ClockLeapTests() => Pass(minutes: 1);

    [Fact]
    public void Each_leap_counts_at_once_and_for_the_span_that_is_asked_about()
    {
        _wall = _wall.AddHours(1);
        LeapWithin(minutes: 10).ShouldBe(Hour);
        Pass(minutes: 6);
        _wall = _wall.AddHours(2);
        Pass(minutes: 2);

        (LeapWithin(minutes: 10), LeapWithin(minutes: 1)).ShouldBe((3 * Hour, 0));
        Pass(minutes: 3);
        LeapWithin(minutes: 10).ShouldBe(2 * Hour);
        Pass(minutes: 6);
        LeapWithin(minutes: 10).ShouldBe(0);
    }

    [Fact]
    public void Only_the_return_of_a_clock_that_was_set_back_is_a_leap()
    {
        _wall = _wall.AddHours(-1);
        Pass(minutes: 1);
        LeapWithin(minutes: 10).ShouldBe(0);

        _wall = _wall.AddHours(1);
        Pass(minutes: 1);
        LeapWithin(minutes: 10).ShouldBe(Hour);
    }

    [Fact]
    public void A_new_median_is_a_leap_and_an_outvoted_clock_is_none()
    {
        long ahead = (_wall - _now).ToUnixTimeMilliseconds() + Hour;

        _clock = new ClusterClock([ahead, ahead], [], members: 3, _now).After(_clock, _wall, _now);
        _wall = _wall.AddDays(1);

        LeapWithin(minutes: 10).ShouldBe(Hour);
    }

    private long LeapWithin(int minutes) => _clock.LeapMillisWithin(TimeSpan.FromMinutes(minutes), _wall, _now);

    private void Pass(int minutes)
    {
        for (int second = 0; second < 60 * minutes; second++)
        {
            (_wall, _now) = (_wall.AddSeconds(1), _now + TimeSpan.FromSeconds(1));
            _clock = _clock.After(_clock, _wall, _now);
        }
    }
}
