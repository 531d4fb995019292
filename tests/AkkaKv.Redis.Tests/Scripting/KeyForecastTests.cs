using System.Text;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Tests.Scripting;

public sealed class KeyForecastTests
{
    [Theory]
    [InlineData(0, "wait paused job")]
    [InlineData(1, "wait paused job")]
    [InlineData(2, "wait paused job job:lock")]
    [InlineData(32, "wait job job:lock")]
    public void Derived_keys_are_learned_and_unused_ones_forgotten(int runs, string expected)
    {
        var forecast = new KeyForecast();
        for (int run = 0; run < runs; run++)
            forecast.Learn(KeysOf($"wait paused job{run}"), [.. KeysOf($"wait wait:{run} job{run} job{run}:lock other")]);

        string.Join(' ', forecast.Predict(KeysOf("wait paused job")).Select(Encoding.ASCII.GetString)).ShouldBe(expected);
    }

    private static byte[][] KeysOf(string names) => [.. names.Split(' ').Select(Encoding.ASCII.GetBytes)];
}
