using AkkaKv.Api.Buckets;
using AkkaKv.Testing;

namespace AkkaKv.Buckets.Benchmarks;

/// <summary>The first and the last ten entries of a small and of a large bucket, with their values.</summary>
internal static class RangeCost
{
    private const int Small = 10_000;
    private const int Large = 1_000_000;
    private const int Page = 10;

    public static async Task RunAsync(int nodes)
    {
        Console.WriteLine($"| µs for {Page} entries | of {Small} | of {Large} | ratio |");
        foreach (string kind in (string[])["", "strong:"])
        {
            await using TestStore store = await TestStore.StartAsync(new() { Nodes = nodes, Deadline = TimeSpan.FromMinutes(1) });
            (IBucket<long> small, IBucket<long> large) = (store.Client.Bucket<long>(kind + "small"), store.Client.Bucket<long>(kind + "large"));
            await Task.WhenAll(FillAsync(small, Small, NumberKey.Of), FillAsync(large, Large, NumberKey.Of));
            await PrintAsync(kind is "" ? "ordinary" : "strong", small, large);
            if (kind is "")
                continue;

            // One key in a hundred begins with a tag of its own, and ten have theirs further on.
            foreach ((IBucket<long> bucket, int keys) in ((IBucket<long>, int)[])[(small, Small), (large, Large)])
            {
                await FillAsync(bucket, keys / 100, static number => $"{{{number}}}total");
                await FillAsync(bucket, 10, static number => $"order-{{x{number}}}");
            }

            await PrintAsync("strong beside tagged keys", small, large);
        }
    }

    private static Task FillAsync(IBucket<long> bucket, int keys, Func<long, string> keyOf) => Parallel.ForEachAsync(
        Enumerable.Range(0, keys).Select(number => KeyValuePair.Create(keyOf(number), (long)number)).Chunk(1024),
        new ParallelOptions { MaxDegreeOfParallelism = 2 },
        bucket.PutManyAsync);

    private static async Task PrintAsync(string name, IBucket<long> small, IBucket<long> large)
    {
        foreach (KeyRange range in (KeyRange[])[new() { Limit = Page }, new() { Limit = Page, Descending = true }])
            await Rounds.PrintAsync($"{name}, {(range.Descending ? "last" : "first")}", () => ReadAsync(small, range), () => ReadAsync(large, range));
    }

    private static async ValueTask ReadAsync(IBucket<long> bucket, KeyRange range)
    {
        if ((await bucket.GetRangeAsync(range)).Entries.Count(static entry => entry.Value >= 0) != Page)
            throw new InvalidOperationException($"A page of {bucket.Name} is short.");
    }
}
