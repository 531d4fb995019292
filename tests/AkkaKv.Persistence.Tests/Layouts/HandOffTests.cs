using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Testing;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>Two processes with their own clients, and clocks 30 s apart, persist in turn. Each begins when the other is acknowledged.</summary>
public sealed class HandOffTests
{
    // A busy machine must not open the order.
    private static readonly LayoutOptions Real = new() { Patience = Wait.Long };

    [Fact]
    public Task A_projection_gets_the_events_of_two_processes_in_the_order_of_their_hand_offs() => OnThreeNodesAsync(100);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Ten_thousand_hand_offs_keep_their_order_on_three_nodes() => OnThreeNodesAsync(10_000);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Ten_thousand_hand_offs_keep_their_order_between_an_embedded_node_and_a_client_over_HTTP()
    {
        await using var node = new NodeProgram();
        await node.InitializeAsync();
        await HandOffAsync(node.Embedded, node.Http, 10_000);
    }

    private static async Task OnThreeNodesAsync(int handOffs)
    {
        await using TestStore store = await TestStore.StartAsync();
        await HandOffAsync(store.Nodes[0].Client, store.Nodes[1].Client, handOffs);
    }

    private static async Task HandOffAsync(IAkkaKvClient first, IAkkaKvClient second, int handOffs)
    {
        const int Entities = 20;
        var warnings = new ConcurrentQueue<string>();
        using JournalRig ahead = new(Timeout.InfiniteTimeSpan) { Clock = new FastClock() }, behind = new(Timeout.InfiniteTimeSpan);
        JournalStore[] processes = [ahead.Open(first, Real, warnings.Enqueue), behind.Open(second, Real, warnings.Enqueue)];
        Change[] appends = [.. Enumerable.Range(0, handOffs + 1).Select(turn => Append($"{turn % Entities}", (turn / Entities) + 1, 1, $"{turn}", "t"))];
        string[] expected = [.. appends.Select(static append => TextOf(append.Events[0]))];
        Task<string[]> projecting = processes[1].QueryAsync("tags/t", 0, long.MaxValue, TimeSpan.FromSeconds(1), default)
            .Select(TextOf).Take(appends.Length).ToArrayAsync().AsTask();

        foreach ((int turn, Change append) in appends.Index())
            (await processes[turn % 2].AppendAsync(append).WaitAsync(Wait.Long)).ShouldBeTrue();

        (await projecting.WaitAsync(Wait.Long)).ShouldBe(expected);
        (await ReadAsync(processes[0], StreamNames.All)).ShouldBe(expected);
        warnings.ShouldNotContain(text => text.Contains("is open"));
    }

    private sealed class FastClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(30);
    }
}
