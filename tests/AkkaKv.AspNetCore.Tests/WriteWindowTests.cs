using AkkaKv.Api;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class WriteWindowTests
{
    private const long Value = 1 << 20;
    private readonly FakeTimeProvider clock = new();
    private readonly WriteWindow window;

    public WriteWindowTests() =>
        window = new WriteWindow(new FakeAkkaKv { Limits = new KvLimits { RequestTimeout = TimeSpan.FromSeconds(2) } }, clock);

    [Fact]
    public void Writes_that_take_too_long_shrink_the_window_until_one_at_a_time_is_left()
    {
        for (int round = 0; round < 10; round++)
            Run(TimeSpan.FromSeconds(1), isDone: true);
        window.TryEnter(Value, out _).ShouldBeTrue();
        window.TryEnter(Value, out _).ShouldBeFalse();
        window.IsClosedFor(Value).ShouldBeTrue();
        window.IsClosedFor(100).ShouldBeFalse();
        window.TryEnter(100, out _).ShouldBeTrue();
    }

    [Fact]
    public void Fast_writes_grow_the_window_to_the_limit_of_the_node()
    {
        long first = window.Size;
        Run(TimeSpan.FromMilliseconds(100), isDone: true);
        window.Size.ShouldBeGreaterThan(first);
        for (int round = 0; round < 200; round++)
            Run(TimeSpan.FromMilliseconds(100), isDone: true);
        window.Size.ShouldBe(new KvLimits().RequestBytesInFlightMax);
    }

    [Fact]
    public void A_round_of_failed_writes_halves_the_window_once()
    {
        long first = window.Size;
        Run(TimeSpan.FromMilliseconds(100), isDone: false);
        window.Size.ShouldBe(first / 2);
    }

    [Fact]
    public void After_an_overload_the_window_grows_by_one_write_at_a_time()
    {
        for (int round = 0; round < 20; round++)
            Run(TimeSpan.FromSeconds(1), isDone: false);
        long least = window.Size;
        Run(TimeSpan.FromMilliseconds(100), isDone: true);
        window.Size.ShouldBeLessThanOrEqualTo(least + Value);
    }

    /// <summary>Fills the window with writes that all take the same time.</summary>
    private void Run(TimeSpan time, bool isDone)
    {
        var entered = new List<long>();
        while (window.TryEnter(Value, out long began))
            entered.Add(began);
        clock.Advance(time);
        foreach (long began in entered)
            window.Leave(Value, began, isDone);
    }
}
