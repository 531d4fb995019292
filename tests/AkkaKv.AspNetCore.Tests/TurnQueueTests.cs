using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore.Tests;

public class TurnQueueTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TurnQueue queue = new(new FakeAkkaKv(), () => 10);

    [Fact]
    public async Task Reads_enter_in_their_order_and_one_that_exceeds_the_bound_enters_alone()
    {
        (await EnterAsync(6)).ShouldBeTrue();
        (Task<bool> large, Task<bool> small) = (EnterAsync(20), EnterAsync(1));
        (large.IsCompleted, small.IsCompleted).ShouldBe((false, false));

        queue.Leave(6);
        (await large).ShouldBeTrue();
        small.IsCompleted.ShouldBeFalse();
        queue.Leave(20);
        (await small).ShouldBeTrue();
    }

    [Fact]
    public async Task A_read_that_gives_up_holds_nothing_and_keeps_no_other_one_waiting()
    {
        using var leaves = new CancellationTokenSource();
        await EnterAsync(6);
        (await queue.TryEnterAsync(6, TimeSpan.Zero, reserve: null, default)).ShouldBeFalse();
        (Task<bool> first, Task<bool> second) = (EnterAsync(6, leaves.Token), EnterAsync(4));

        await leaves.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(first);
        (await second).ShouldBeTrue();
    }

    private Task<bool> EnterAsync(long bytes, CancellationToken cancellation = default) =>
        queue.TryEnterAsync(bytes, Patience, reserve: null, cancellation).AsTask();
}
