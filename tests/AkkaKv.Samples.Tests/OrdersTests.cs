using System.Net;
using System.Net.Http.Json;
using System.Runtime.InteropServices;
using AkkaKv.Cluster.Tests.Processes;
using Orders;

namespace AkkaKv.Samples.Tests;

/// <summary>Three processes of samples/Orders.</summary>
[Collection(nameof(SharedCluster))]
public sealed class OrdersTests(SharedCluster cluster, ITestOutputHelper output) : IAsyncLifetime
{
    private readonly string _run = $"{Guid.NewGuid():N}"[..8];
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly ChildProcess[] _processes = new ChildProcess[3];
    private readonly HttpClient _http = new();

    private static IEnumerable<int> All => Enumerable.Range(0, 3);

    [Fact]
    public async Task Ten_of_thirty_buyers_in_three_processes_get_a_unit_within_sixty_attempts()
    {
        // The first transaction of a process waits for the compiler, which would keep the processes from meeting.
        await Task.WhenAll(All.Select(process => DeliverAsync(process, $"warm-{process}", 1)));
        await Task.WhenAll(All.Select(process => OrderAsync(process, $"warm-{process}", $"warm-{process}")));
        for (int round = 0; round < 5; round++)
        {
            await DeliverAsync(0, $"item-{round}", 10);
            int before = await AttemptsAsync();

            HttpStatusCode?[] replies = await Task.WhenAll(Enumerable.Range(0, 30).Select(buyer => OrderAsync(buyer % 3, $"{round}-{buyer}", $"item-{round}")));

            int attempts = await AttemptsAsync() - before;
            output.WriteLine($"{attempts} attempts");
            (replies.Count(code => code == HttpStatusCode.OK), replies.Count(code => code == HttpStatusCode.Conflict)).ShouldBe((10, 20));
            (await GetAsync<Stock>(1, $"/stock/{_run}item-{round}")).ShouldBe(new Stock(0, 10));
            attempts.ShouldBeInRange(30, 60);
        }

        async Task<int> AttemptsAsync() => (await Task.WhenAll(All.Select(StatusAsync))).Sum(status => status!.ReservationAttempts);
    }

    [Fact]
    public async Task The_projection_counts_each_of_ten_thousand_orders_once_while_its_leader_is_killed_three_times()
    {
        const int Count = 10_000, Items = 50;
        await Task.WhenAll(Enumerable.Range(0, Items).Select(item => DeliverAsync(0, $"{item}", Count / Items)));
        int placed = 0;
        Task ordering = Parallel.ForAsync(0, Count, new ParallelOptions { MaxDegreeOfParallelism = 48 }, async (order, _) =>
        {
            int process = order % Items;
            await Wait.UntilAsync("the order is placed", async () => await OrderAsync(process++ % 3, $"{order}", $"{order % Items}") == HttpStatusCode.OK);
            Interlocked.Increment(ref placed);
        });

        for (int kill = 1; kill <= 3; kill++)
        {
            // The leader dies while it works: the projection has passed a further part of the orders, and others are on their way.
            int goal = kill * Count / 5 / Items;
            await Wait.UntilAsync("the projection advances", async () => ordering.IsFaulted || (await SalesAsync(0))?.Orders >= goal, 5 * Wait.Long);
            ProcessStatus?[] statuses = await Wait.ForAsync("a process leads", async () =>
                await Task.WhenAll(All.Select(StatusAsync)) is var all && all.Any(one => one is { IsLeader: true }) ? all : null);
            int leader = Array.FindIndex(statuses, status => status is { IsLeader: true });
            _processes[leader].Signal(Signals.Kill);
            output.WriteLine($"killed process {leader} after {placed} orders, with a lag of {statuses[leader]!.LagSeconds:0.00} s");
            await _processes[leader].DisposeAsync();
            await StartAsync(leader);
        }

        await ordering;
        await Wait.UntilAsync("the projection has all orders", async () => await StatusAsync(0) is { LagSeconds: 0 });
        (await Task.WhenAll(Enumerable.Range(0, Items).Select(SalesAsync))).ShouldAllBe(sales => sales == new Sales(Count / Items, Count / Items));
        (await GetAsync<Stock>(0, $"/stock/{_run}0")).ShouldBe(new Stock(0, Count / Items));

        Task<Sales?> SalesAsync(int item) => GetAsync<Sales>(0, $"/sales/{_run}{item}");
    }

    public async ValueTask InitializeAsync() => await Task.WhenAll(All.Select(StartAsync));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_processes.OfType<ChildProcess>().Select(process => process.DisposeAsync().AsTask()));
        _http.Dispose();
    }

    private Task StartAsync(int process)
    {
        string[] arguments = [$"--urls={UrlOf(process, "")}", $"--ConnectionStrings:AkkaKv={cluster.Urls}", "--Logging:LogLevel:Default=Warning"];
        string dotnet = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet");
        _processes[process] = ChildProcess.Start([dotnet, "exec", typeof(Order).Assembly.Location, .. arguments], AppContext.BaseDirectory);
        return Wait.ForAsync($"process {process} serves", () => StatusAsync(process));
    }

    private string UrlOf(int process, string path) => $"http://127.0.0.1:{_ports[process]}{path}";

    private Task<ProcessStatus?> StatusAsync(int process) => GetAsync<ProcessStatus>(process, "/status");

    private Task<Stock> DeliverAsync(int process, string item, int units) =>
        _http.PostAsync(UrlOf(process, $"/stock/{_run}{item}/{units}"), null).ReadAsync<Stock>();

    // Null if the process is down.
    private async Task<HttpStatusCode?> OrderAsync(int process, string id, string item)
    {
        try
        {
            using HttpResponseMessage response = await _http.PutAsJsonAsync(UrlOf(process, $"/orders/{_run}{id}"), new Order(_run + item, 1));
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task<T?> GetAsync<T>(int process, string path)
        where T : class
    {
        try
        {
            return await _http.GetFromJsonAsync<T>(UrlOf(process, path));
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
