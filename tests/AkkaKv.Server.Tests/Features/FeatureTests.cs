using System.Collections.Concurrent;
using System.Globalization;

namespace AkkaKv.Server.Tests.Features;

/// <summary>Seeded sequences of all features on real nodes, beside a small model. See docs/internals/testing.md.</summary>
public sealed class FeatureTests(ITestOutputHelper output)
{
    private const string FirstVariable = "AKKAKV_FEATURE_FIRST";
    private const string SeedsVariable = "AKKAKV_FEATURE_SEEDS";

    // A seed mostly waits for syncs and timers.
    private const int SeedsAtOnce = 8;

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task The_features_together_keep_the_state_of_the_model() => RunAsync(Enumerable.Range(1, 8));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task That_holds_for_many_seeds() => RunAsync(Enumerable.Range(NumberOf(FirstVariable, 1), NumberOf(SeedsVariable, 50)));

    private static int NumberOf(string variable, int otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private async Task RunAsync(IEnumerable<int> seeds)
    {
        var failed = new ConcurrentQueue<int>();
        await Parallel.ForEachAsync(seeds, new ParallelOptions { MaxDegreeOfParallelism = SeedsAtOnce }, async (seed, _) =>
        {
            await using var run = new FeatureRun(seed);
            Exception? failure = await Record.ExceptionAsync(run.RunAsync);
            output.WriteLine(failure is null ? $"seed {seed} passed" : $"seed {seed} failed: {run.Story}\n{failure}");
            if (failure is not null)
                failed.Enqueue(seed);
        });
        failed.ShouldBeEmpty($"The output has their steps. To repeat one, set {FirstVariable} to it, and {SeedsVariable} to 1.");
    }
}
