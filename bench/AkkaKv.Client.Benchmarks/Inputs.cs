using System.Diagnostics;

namespace AkkaKv.Client.Benchmarks;

/// <summary>The names, the values and the order of the keys, all drawn from a seed.</summary>
internal sealed class Inputs(int seed)
{
    public const int Keys = 1000;

    private readonly Random _order = new(seed);

    public string[] Names { get; } = NamesOf(new Random(seed));

    /// <summary>Lowercase letters.</summary>
    public byte[] ValueOf(int bytes) => new Random(seed ^ bytes).GetItems("abcdefghijklmnopqrstuvwxyz"u8, bytes);

    /// <summary>The calls a second of concurrent callers, of which each waits for its call before it makes the next.</summary>
    /// <param name="call">Takes the number of the caller and that of a key.</param>
    public async Task<double> RateAsync(int callers, int millis, Func<int, int, Task> call)
    {
        Random[] orders = [.. Enumerable.Range(0, callers).Select(_ => new Random(_order.Next()))];
        var watch = Stopwatch.StartNew();
        int[] counts = await Task.WhenAll(orders.Select(async (order, caller) =>
        {
            int calls = 0;
            for (; watch.ElapsedMilliseconds < millis; calls++)
                await call(caller, order.Next(Keys));
            return calls;
        }));
        return counts.Sum() / watch.Elapsed.TotalSeconds;
    }

    private static string[] NamesOf(Random random) =>
        [.. Enumerable.Range(0, Keys).Select(number => $"{random.GetHexString(random.Next(4, 17), lowercase: true)}-{number}")];
}
