using System.Globalization;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>What an event costs real nodes, with the checkpoints and the indexing that follow it.</summary>
[Trait(Tier.Name, Tier.Full)]
[Collection(nameof(AccountsTests))]
public sealed class CostTests(ITestOutputHelper output)
{
    private static readonly string Event = new('x', 100);
    private static readonly LayoutOptions Real = new();

    [Fact]
    public async Task An_event_after_16_KB_of_history_takes_at_most_half_more_of_the_log_than_a_first_one()
    {
        const int Actors = 2000;
        using var data = new TempDirectory();
        await using WebApplication app = NodeProgram.Build(data.Path, FreePorts.TakeRow(1), _ => { }, ("Store:Compaction", "false"));
        IAkkaKvNode node = await StartAsync(app);
        using var rig = new JournalRig(Timeout.InfiniteTimeSpan);
        JournalStore journal = rig.Open(node, Real);
        long young = await CostAsync(1, 1);
        await CostAsync(2, 160);

        // Some stay in the head, and some fill a chunk. The last actors move to another process.
        List<long> old = [await CostAsync(162, 1), await CostAsync(163, 1), await CostAsync(164, 1)];
        journal = rig.Open(node, Real);
        old.Add(await CostAsync(165, 1));

        output.WriteLine($"bytes in the log for an event: new {young}, old {string.Join(' ', old)}");
        young.ShouldBeGreaterThan(Event.Length);
        old.Max().ShouldBeLessThanOrEqualTo(young * 3 / 2);
        await app.StopAsync();

        async Task<long> CostAsync(long first, int count)
        {
            long before = await LogBytesAsync(node);
            await Task.WhenAll(Enumerable.Range(0, Actors).Select(id => journal.AppendAsync(Append($"{id}", first, count, Event))));
            await SettleAsync(journal);
            return (await LogBytesAsync(node) - before) / Actors;
        }
    }

    [Fact]
    public async Task The_space_of_an_erased_entity_returns_to_the_disk_of_an_idle_node()
    {
        const int SegmentBytes = 2 << 20;
        using var data = new TempDirectory();
        await using WebApplication app = NodeProgram.Build(data.Path, FreePorts.TakeRow(1), _ => { }, ("Store:SegmentBytes", $"{SegmentBytes}"));
        IAkkaKvNode node = await StartAsync(app);
        using var rig = new JournalRig(Timeout.InfiniteTimeSpan);
        JournalStore journal = rig.Open(node, Real);
        await Task.WhenAll(FillAsync(journal, "erased", 400, new string('x', 50_000), "t"), FillAsync(journal, "kept", 400, Event, "t"));
        await new SnapshotStorage(new(node, Bucket, TimeProvider.System, _ => { })).SaveAsync("erased", 1, 0, PayloadOf(new string('x', 8 << 20)), default);
        await SettleAsync(journal);
        long before = await LogBytesAsync(node);

        await EraseAsync(journal, "erased");

        await Wait.UntilAsync("the log has shrunk", async () => await LogBytesAsync(node) < 3 * SegmentBytes);
        output.WriteLine($"bytes in the log: {before} before, {await LogBytesAsync(node)} after");
        before.ShouldBeGreaterThan(20 * SegmentBytes);
        (await ReadAsync(journal, "tags/t")).Length.ShouldBe(400);
        await app.StopAsync();
    }

    [Fact]
    public async Task Six_writing_processes_cost_the_nodes_at_most_half_more_messages_and_bytes_than_one_for_the_same_actors()
    {
        const int Actors = 120, Appends = 300;
        (double Messages, double Bytes) one = await CostAsync(1), six = await CostAsync(6);

        output.WriteLine($"messages and bytes between the nodes for an event: one process {one}, six {six}");
        one.Bytes.ShouldBeGreaterThan(2 * Event.Length);
        six.Messages.ShouldBeLessThanOrEqualTo(1.5 * one.Messages);
        six.Bytes.ShouldBeLessThanOrEqualTo(1.5 * one.Bytes);

        static async Task<(double, double)> CostAsync(int count)
        {
            await using TestStore store = await TestStore.StartAsync();
            using var rig = new JournalRig(Timeout.InfiniteTimeSpan);
            JournalStore[] all = [.. Enumerable.Range(0, count).Select(index => rig.Open(store.Nodes[index % 3].Client, Real))];

            // The first rounds create the keys, and divide the logs. The last one has as many checkpoints as any later one would.
            await RoundAsync();
            (long Messages, long Bytes) before = await RoundAsync(), after = await RoundAsync();
            return ((after.Messages - before.Messages) / (double)(Actors * Appends), (after.Bytes - before.Bytes) / (double)(Actors * Appends));

            async Task<(long, long)> RoundAsync()
            {
                await Task.WhenAll(Enumerable.Range(0, Actors).Select(id => FillAsync(all[id % count], $"{id}", Appends, Event, "t")));
                await Task.WhenAll(all.Select(static journal => journal.FlushAsync()));
                return (store.Nodes.Sum(node => node.Sent.Messages), store.Nodes.Sum(node => node.Sent.Bytes));
            }
        }
    }

    private static async Task<IAkkaKvNode> StartAsync(WebApplication app)
    {
        await app.StartAsync();
        await AkkaKvExtension.Of(app.Services.GetRequiredService<ActorSystem>()).Started;
        return app.Services.GetRequiredService<IAkkaKvNode>();
    }

    private static async Task<long> LogBytesAsync(IAkkaKvNode node) =>
        long.Parse((await node.HealthAsync()).Value.Store["logBytes"], CultureInfo.InvariantCulture);
}
