using System.Text.Json;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The bucket with a history, and the one that evicts, of tests/Released/write-fixture.</summary>
internal static class ReleasedBuckets
{
    private const int CachedKeys = 60;

    private static readonly TimeSpan History = TimeSpan.FromDays(30);

    /// <param name="files">The unpacked fixture.</param>
    public static async Task CheckValuesAsync(ProcessCluster cluster, string files)
    {
        foreach ((string key, string[] values) in new (string, string[])[] { ("kept", ["old"]), ("changed", ["new"]), ("added", ["new"]), ("deleted", []) })
            (await ReleasedData.ReadAsync(cluster, $"orders/{key}")).Texts.ShouldBe(values, customMessage: key);

        int[] cached = await CachedAsync(cluster, first: 1);
        cached.ShouldNotBeEmpty();
        cached.Intersect(File.ReadLines(Path.Combine(files, "evicted-keys")).Select(int.Parse)).ShouldBeEmpty("an evicted key stays absent");
    }

    public static async Task CheckAndChangeAsync(ProcessCluster cluster, AkkaKvClient client)
    {
        await CheckValuesAsync(cluster, cluster.Work.Path);
        (await client.Buckets.GetAsync("orders")).Value.Settings!.History.ShouldBe(History);
        await CheckEventsAsync(cluster, "from=start", "put added", "put changed", "put kept");

        // Only a cursor that is younger than the history must continue.
        var recorded = JsonElement.Parse(File.ReadAllText(cluster.Work.Of("history.json")));
        TimeSpan age = TimeProvider.System.GetUtcNow() - recorded.GetProperty("at").GetDateTimeOffset();
        if (age > TimeSpan.Zero && age < History - TimeSpan.FromHours(1))
            await CheckEventsAsync(cluster, CursorOf(recorded), "put added", "put changed", "delete deleted");

        (await client.Buckets.GetAsync("cache")).Value.Settings!.EvictAboveBytes.ShouldBe(20_000);
        for (int key = CachedKeys + 1; key <= 2 * CachedKeys; key++)
            (await cluster.Nodes[0].Http.PutAsync($"/kv/cache/{key}?w=3", $"{key:D1000}")).Status.ShouldBe(204);
        await Wait.UntilAsync("the cache evicts again", async () => (await CachedAsync(cluster, CachedKeys + 1)).Length <= CachedKeys / 2);
    }

    private static async Task<int[]> CachedAsync(ProcessCluster cluster, int first)
    {
        List<int> found = [];
        foreach (int key in Enumerable.Range(first, CachedKeys))
        {
            if ((await ReleasedData.ReadAsync(cluster, $"cache/{key}")).Texts.ToArray() is [_, ..] values)
            {
                values.ShouldBe([$"{key:D1000}"]);
                found.Add(key);
            }
        }

        return [.. found];
    }

    private static Task CheckEventsAsync(ProcessCluster cluster, string query, params string[] expected)
    {
        HashSet<string> owed = [.. expected];
        return Wait.UntilAsync($"the watch reports {string.Join(", ", expected)}", async () =>
        {
            JsonElement page = (await cluster.Nodes[1].Http.GetAsync($"/watch/orders?wait=1s&{query}")).Json;
            foreach (JsonElement one in page.GetProperty("events").EnumerateArray())
            {
                $"{one.GetProperty("kind")}".ShouldNotBe("lost");
                owed.Remove(one.TryGetProperty("key", out JsonElement key) ? $"{one.GetProperty("kind")} {key}" : "");
            }

            query = CursorOf(page);
            return owed.Count == 0;
        });
    }

    private static string CursorOf(JsonElement page) => $"cursor={Uri.EscapeDataString(page.GetProperty("cursor").GetString()!)}";
}
