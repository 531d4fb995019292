using AkkaKv.Node.Events;

namespace AkkaKv.Node.Tests.Events;

public sealed class RepetitionLimiterTests
{
    private readonly SteppedClock _clock = new();

    [Fact]
    public void A_kind_of_line_passes_so_often_in_a_minute_and_then_tells_how_many_were_left_out()
    {
        var limiter = new RepetitionLimiter(linesMax: 2, kindsMax: 10, _clock);
        Enumerable.Range(0, 7).Count(_ => limiter.TryPass("a", out long _)).ShouldBe(2);
        limiter.TryPass("b", out long _).ShouldBeTrue("another kind has lines of its own");

        _clock.Advance(TimeSpan.FromMinutes(1));
        limiter.TryPass("a", out long leftOut).ShouldBeTrue();
        leftOut.ShouldBe(5);
        limiter.TryPass("a", out leftOut).ShouldBeTrue();
        leftOut.ShouldBe(0);
    }

    [Fact]
    public void The_limit_holds_within_any_minute()
    {
        var limiter = new RepetitionLimiter(linesMax: 10, kindsMax: 10, _clock);
        limiter.TryPass("a", out _).ShouldBeTrue();
        _clock.Advance(TimeSpan.FromSeconds(59));
        Enumerable.Range(0, 20).Count(_ => limiter.TryPass("a", out long _)).ShouldBe(9);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Enumerable.Range(0, 20).Count(_ => limiter.TryPass("a", out long _)).ShouldBe(1);
    }

    [Fact]
    public void Beyond_the_number_of_kinds_all_others_share_one()
    {
        var limiter = new RepetitionLimiter(linesMax: 1, kindsMax: 10, _clock);
        Enumerable.Range(0, 100_000).Count(number => limiter.TryPass($"kind {number}", out long _)).ShouldBeLessThanOrEqualTo(11);
        _clock.Advance(TimeSpan.FromMinutes(1));
        limiter.TryPass("kind 99999", out long _).ShouldBeTrue("kinds of the last minute are forgotten");
    }

    [Fact]
    public void The_text_of_an_event_is_always_one_line()
    {
        var happened = new NodeEvent(
            NodeEventId.PeerRefused, NodeEventLevel.Warning, "Refused x\r\n2026-11-30T22:59:50.123Z error 1002 a \u001b[31m\u2028\u202eé.");
        happened.Text.ShouldBe("Refused x\\r\\n2026-11-30T22:59:50.123Z error 1002 a \\u001b[31m\\u2028\\u202eé.");
    }

    private sealed class SteppedClock : TimeProvider
    {
        private long _now = 1_000;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now;

        public void Advance(TimeSpan by) => _now += by.Ticks;
    }
}
