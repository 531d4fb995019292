using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>Appends that share a log.</summary>
public sealed class AppendTests : IDisposable
{
    private static readonly LayoutOptions OneLog = Untimed with { Logs = 1, ActiveLogs = 1, PollInterval = Wait.Long };

    private readonly JournalRig _rig = new();

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 20)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(false, 20)]
    public async Task A_paused_writer_learns_its_outcome_even_after_its_slot_was_reused(bool hasArrived, int laterAppends)
    {
        int commits = 0;
        JournalStore paused = _rig.Open(
            async step =>
            {
                if (!IsEntry(step) || commits++ > 0)
                    return _rig.Store.Run(step);
                if (hasArrived)
                    _rig.Store.Run(step);
                await FillAsync(_rig.Open(options: OneLog), "a", laterAppends);
                return Unknown;
            },
            OneLog);

        bool isStored = await paused.AppendAsync(Append("a", 1, 1, "old"));

        isStored.ShouldBe(hasArrived || laterAppends == 0);
        (await ReadAsync(paused, "events/a")).Count(text => text == "a 1 old").ShouldBe(isStored ? 1 : 0);
    }

    [Fact]
    public async Task Appends_that_arrive_during_a_write_share_the_next()
    {
        const int Actors = 100;
        int commits = 0;
        TaskCompletionSource sent = new(), released = new();
        JournalStore journal = _rig.Open(
            async step =>
            {
                // The first append of each actor also needs a claim, so only the later ones count.
                if (IsEntry(step) && ++commits == Actors + 1)
                {
                    sent.SetResult();
                    await released.Task;
                }

                return _rig.Store.Run(step);
            },
            OneLog with { Slots = 256 });
        for (int id = 0; id < Actors; id++)
            await FillAsync(journal, $"{id}", 1);
        Task first = journal.AppendAsync(Append("first", 1, 1, "x"));
        await sent.Task.WaitAsync(Wait.Long);

        Task<bool[]> others = Task.WhenAll(Enumerable.Range(0, Actors).Select(id => journal.AppendAsync(Append($"{id}", 2, 1, "x", "t"))));
        released.SetResult();

        await first;
        (await others).ShouldAllBe(isStored => isStored);
        commits.ShouldBe(Actors + 2);
    }

    [Fact]
    public async Task A_distant_writer_gets_its_turn_beside_a_busy_one()
    {
        // Each commit of the distant writer takes until the busy one has either committed again or looked twice at the request.
        int commits = 0, polls = 0;
        var done = new TaskCompletionSource();
        LayoutOptions options = new() { Logs = 1, ActiveLogs = 1 };
        JournalStore busy = _rig.Open(
            async step =>
            {
                bool isPoll = KeyOf(step).Contains("/turn", StringComparison.Ordinal);
                if (isPoll && Interlocked.Increment(ref polls) > 1)
                    await done.Task;
                await Task.Yield();
                if (IsEntry(step))
                    (commits, polls) = (commits + 1, 0);
                return _rig.Store.Run(step);
            },
            options);
        JournalStore distant = _rig.Open(
            async step =>
            {
                for (int before = commits; IsEntry(step) && commits < before + 2 && polls < 2 && !done.Task.IsCompleted;)
                    await Task.Yield();
                return _rig.Store.Run(step);
            },
            options);

        Task<bool> append = distant.AppendAsync(Append("distant", 1, 1, "x"));
        _ = append.ContinueWith(_ => done.SetResult(), TaskScheduler.Default);
        for (int number = 1; !append.IsCompleted && number < 100_000; number++)
            await busy.AppendAsync(Append("busy", number, 1, "x"));

        (await append.WaitAsync(Wait.Long)).ShouldBeTrue();
    }

    public void Dispose() => _rig.Dispose();
}
