using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class RefusalPaceTests
{
    [Fact]
    public void Only_a_flood_of_refused_bodies_makes_connections_pause_and_never_for_longer_than_Retry_After()
    {
        var clock = new FakeTimeProvider();
        var pace = new RefusalPace(clock);

        double[] pauses = [.. Enumerable.Range(0, 6).Select(_ => pace.PauseAfter(4 << 20).TotalSeconds)];

        pauses.ShouldBe([0, 0, 0.5, 1, 1, 1]);
        clock.Advance(TimeSpan.FromSeconds(2));
        pace.PauseAfter(8 << 20).ShouldBe(TimeSpan.Zero);
    }
}
