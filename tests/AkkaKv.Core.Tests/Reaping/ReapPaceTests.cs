using AkkaKv.Core.Reaping;

namespace AkkaKv.Core.Tests.Reaping;

public sealed class ReapPaceTests
{
    [Theory]
    [InlineData(0, 0, 1, 4000)]
    [InlineData(0, 16, 1, 1000)]
    [InlineData(0, 1000, 1, 500)]
    [InlineData(2000, 1000, 1, 3500)]
    [InlineData(2000, 1000, 3, 3500)]
    public void Busy_nodes_slow_the_removals_but_not_below_the_deaths(int deaths, int turnMillis, int sweeps, double keysPerSecond)
    {
        var pace = new ReapPace(backlogKeysPerSecond: 4000);
        pace.Observe(0, TimeSpan.Zero);
        pace.Observe(deaths, TimeSpan.FromSeconds(1));
        pace.OnAgreed(64 * sweeps);
        TimeSpan time = pace.TakeTimeFor(64, TimeSpan.FromMilliseconds(turnMillis), partitions: 1, owners: 3);
        (64 * sweeps / time.TotalSeconds).ShouldBe(keysPerSecond, tolerance: 1);
    }
}
