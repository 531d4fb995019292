using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Hosting;

public sealed class TimerHeapTests(ITestOutputHelper output)
{
    /// <summary>The dumb twin: a list that is searched for its earliest.</summary>
    [Fact]
    public void The_heap_fires_what_a_sorted_list_would()
    {
        ulong seed = (ulong)Random.Shared.NextInt64();
        output.WriteLine($"seed {seed}");
        var random = new RandomSource(seed);
        var heap = new TimerHeap();
        Owner[] owners = [new Owner(), new Owner(), new Owner()];
        var twin = new List<(long Due, int Order, TimerId Id, Owner Owner, Message Message)>();
        long now = 0;
        for (int step = 0; step < 20_000; step++)
        {
            int choice = random.Next(10);
            if (choice < 5)
                StartOne(step);
            else if (choice < 7 && twin.Count > 0)
                CancelOne();
            else if (choice == 7 && random.Next(50) == 0)
                CancelOwner(owners[random.Next(owners.Length)]);
            else
                FireUntil(now += random.Next(20));
        }

        FireUntil(long.MaxValue - 1);
        heap.Count.ShouldBe(0);

        void StartOne(int order)
        {
            Owner owner = owners[random.Next(owners.Length)];
            var message = new Note(order);
            long due = now + random.Next(100);
            twin.Add((due, order, heap.Start(due, owner, message), owner, message));
        }

        void CancelOne()
        {
            int at = random.Next(twin.Count);
            heap.Cancel(twin[at].Id, twin[at].Owner);
            twin.RemoveAt(at);
        }

        void CancelOwner(Owner owner)
        {
            heap.CancelAllOf(owner);
            twin.RemoveAll(timer => timer.Owner == owner);
        }

        void FireUntil(long time)
        {
            foreach (var timer in twin.Where(timer => timer.Due <= time).OrderBy(timer => timer.Due).ThenBy(timer => timer.Order).ToList())
            {
                heap.TryTakeDue(time, out TimerOwner owner, out Message message).ShouldBeTrue();
                owner.ShouldBe(timer.Owner);
                message.ShouldBeSameAs(timer.Message);
                twin.Remove(timer);
            }

            heap.TryTakeDue(time, out _, out _).ShouldBeFalse();
            heap.Count.ShouldBe(twin.Count);
        }
    }

    [Fact]
    public void Cancelled_timers_leave_nothing_behind()
    {
        var heap = new TimerHeap();
        var owner = new Owner();
        var message = new Note(0);
        heap.Cancel(heap.Start(1, owner, message), owner);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 1_000_000; i++)
            heap.Cancel(heap.Start(long.MaxValue - i, owner, message), owner);

        heap.Count.ShouldBe(0);

        // The runtime itself may allocate a little while it compiles; a million slots would be 60 MB.
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(64 * 1024);
    }

    [Fact]
    public void A_timer_is_taken_once_and_not_after_it_was_cancelled()
    {
        var heap = new TimerHeap();
        var owner = new Owner();
        TimerId taken = heap.Start(10, owner, new Note(1));
        TimerId cancelled = heap.Start(10, owner, new Note(2));
        heap.Cancel(cancelled, owner);

        heap.TryTake(taken, out TimerOwner found, out Message message).ShouldBeTrue();
        found.ShouldBe(owner);
        message.ShouldBe(new Note(1));
        heap.TryTake(taken, out _, out _).ShouldBeFalse();
        heap.TryTake(cancelled, out _, out _).ShouldBeFalse();
        heap.TryTake(default, out _, out _).ShouldBeFalse();
        heap.Count.ShouldBe(0);
    }

    private sealed class Owner : TimerOwner;

    private sealed record Note(int Order) : Message;
}
