using System.Diagnostics;

namespace AkkaKv.Buckets.Benchmarks;

internal static class Rounds
{
    private const int Turns = 20;

    // The JIT takes seconds to optimize two builds in one process.
    private const int WarmUpRounds = 8;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(15);

    /// <summary>Prints the times of two calls and their ratio: medians of three rounds in which they take turns, after a warm-up.</summary>
    public static async Task PrintAsync(string name, Func<ValueTask> first, Func<ValueTask> second)
    {
        List<(double First, double Second)> rounds = [];
        for (int round = -WarmUpRounds; round < 3; round++)
        {
            (double one, double other) = (0, 0);
            for (int turn = 0; turn < Turns; turn++)
                (one, other) = (one + await MicrosOfAsync(first), other + await MicrosOfAsync(second));
            if (round >= 0)
                rounds.Add((one / Turns, other / Turns));
        }

        Console.WriteLine($"| {name} | {Median(one => one.First):F2} | {Median(one => one.Second):F2} | {Median(one => one.Second / one.First):F2} |");

        double Median(Func<(double First, double Second), double> figure) => rounds.Select(figure).Order().ElementAt(1);
    }

    private static async Task<double> MicrosOfAsync(Func<ValueTask> call)
    {
        (long began, int calls) = (Stopwatch.GetTimestamp(), 0);
        for (; Stopwatch.GetElapsedTime(began) < Turn; calls++)
            await call();
        return Stopwatch.GetElapsedTime(began).TotalMicroseconds / calls;
    }
}
