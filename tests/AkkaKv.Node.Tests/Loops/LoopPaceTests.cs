using AkkaKv.Node.Loops;

namespace AkkaKv.Node.Tests.Loops;

public sealed class LoopPaceTests
{
    private const long Quick = TimeSpan.TicksPerMillisecond / 10;
    private const long TimeSlice = 3 * TimeSpan.TicksPerMillisecond;

    private readonly LoopPace _pace = new();
    private long _now;

    [Fact]
    public void A_loop_with_one_client_never_yields() => YieldsIn(turns: 1000, inputs: 1, _ => Quick).ShouldBe(0);

    [Fact]
    public void A_loop_stops_yielding_soon_after_its_load()
    {
        YieldsIn(turns: 1000, inputs: 10, _ => Quick).ShouldBe(1000);

        YieldsIn(turns: 1000, inputs: 0, _ => Quick).ShouldBeInRange(1, 16);
    }

    [Fact]
    public void A_slow_yield_now_and_then_causes_no_pause() =>
        YieldsIn(turns: 1000, inputs: 10, turn => turn % 20 == 0 ? TimeSlice : Quick).ShouldBe(1000);

    [Fact]
    public void Beside_a_thread_that_computes_yields_take_under_one_percent_of_the_time_and_resume_afterwards()
    {
        (YieldsIn(turns: 100_000, inputs: 10, _ => TimeSlice) * TimeSlice).ShouldBeLessThan(_now / 100);

        YieldsIn(turns: 100_000, inputs: 10, _ => Quick).ShouldBeGreaterThan(90_000);
    }

    private int YieldsIn(int turns, int inputs, Func<int, long> ticksOfYield)
    {
        int yields = 0;
        for (int turn = 0; turn < turns; turn++, _now += Quick)
        {
            _pace.OnTurn(inputs);
            if (!_pace.MayYield(_now))
                continue;
            yields++;
            _pace.OnYielded(_now, _now += ticksOfYield(turn));
        }

        return yields;
    }
}
