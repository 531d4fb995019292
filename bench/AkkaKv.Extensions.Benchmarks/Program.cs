using System.Globalization;
using AkkaKv.Extensions.Benchmarks;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;

// The web application of the conformance tests on one redis-server, and on three nodes in this process:
//   dotnet run -c Release --project bench/AkkaKv.Extensions.Benchmarks [-- SECONDS_OF_A_ROUND [START_OF_THE_NAMES]]
const int Rounds = 3;
var round = TimeSpan.FromSeconds(args is [var seconds, ..] ? double.Parse(seconds, CultureInfo.InvariantCulture) : 0.5);
var cluster = new ClusterFixture();
RedisServer plain = new(), synced = new() { Arguments = ["--appendonly", "yes", "--appendfsync", "always"] };
try
{
    await cluster.InitializeAsync();
    WebApplication[] shops =
    [
        await Shop.OnRedisAsync(await plain.ConnectionStringAsync(), "plain"),
        await Shop.OnRedisAsync(await synced.ConnectionStringAsync(), "synced"),
        await Shop.OnAkkaKvAsync(cluster.Client, "client"),
        await Shop.OnAkkaKvAsync(cluster.Embedded, "embedded"),
    ];
    Workload[][] columns = await Task.WhenAll(shops.Select(Workload.AllOfAsync));
    if (args is [_, var start])
        columns = [.. columns.Select(all => Array.FindAll(all, one => one.Name.StartsWith(start, StringComparison.Ordinal)))];

    // The stores take turns, and the first round only warms up.
    var figures = columns[0].Select(_ => shops.Select(_ => new List<(double Rate, double Millis)>()).ToArray()).ToArray();
    for (int turn = 0; turn <= Rounds; turn++)
    {
        foreach ((int row, var cells) in figures.Index())
        {
            foreach ((int column, var cell) in cells.Index())
                cell.Add(await columns[column][row].MeasureAsync(turn == 0 ? 3 * round : round));
        }
    }

    Console.WriteLine("| ops/s (p99 ms) | Redis | Redis, fsync always | AkkaKv, client | AkkaKv, in process |\n|---|---:|---:|---:|---:|");
    foreach ((Workload workload, var cells) in columns[0].Zip(figures))
    {
        var medians = cells.Select(static cell => cell.Skip(1).Order().ElementAt(Rounds / 2));
        Console.WriteLine($"| {workload.Name} | {string.Join(" | ", medians.Select(static one => $"{one.Rate:N0} ({one.Millis:F1})"))} |");
    }

    Console.WriteLine($"\n{Workload.CallersMax} callers, medians of {Rounds} rounds of {round.TotalSeconds} s");
    await Task.WhenAll(shops.Select(static shop => shop.DisposeAsync().AsTask()));
}
finally
{
    await Task.WhenAll(plain.DisposeAsync().AsTask(), synced.DisposeAsync().AsTask(), cluster.DisposeAsync().AsTask());
}
