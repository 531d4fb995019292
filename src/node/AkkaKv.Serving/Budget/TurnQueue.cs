using AkkaKv.Api;

namespace AkkaKv.Serving.Budget;

/// <summary>Lets expensive requests run a few at a time, in their order. More of them at once would only make each slower.</summary>
/// <param name="node">Its limit on requests bounds the queue.</param>
/// <param name="weightMax">The weight of all requests that have a turn. A heavier request runs alone.</param>
internal sealed class TurnQueue(IKeyValueStore node, Func<long> weightMax)
{
    // A request that waits needs far less memory than one in flight.
    private const int WaitersPerPlace = 4;

    private readonly Lock gate = new();
    private readonly LinkedList<Waiter> waiters = [];
    private long weight;
    private int count;

    /// <summary>The requests that wait.</summary>
    public int Count => Volatile.Read(ref count);

    public int CountMax => WaitersPerPlace * node.Limits.RequestsInFlightMax;

    /// <summary>Each true is paired with one <see cref="Leave"/>.</summary>
    /// <param name="reserve">Takes what else the request needs. After a false it waits for the next <see cref="Review"/>.</param>
    /// <returns>False after the timeout, and at once if the queue is full.</returns>
    public async ValueTask<bool> TryEnterAsync(long ownWeight, TimeSpan timeout, Func<bool>? reserve, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> place;
        lock (gate)
        {
            if (count >= CountMax)
                return false;
            place = waiters.AddLast(new Waiter(ownWeight, reserve, new(TaskCreationOptions.RunContinuationsAsynchronously)));
            Interlocked.Increment(ref count);
            AdmitLocked();
        }

        await place.Value.Entered.Task.WaitAsync(timeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            if (place.List is null)
                return true;
            waiters.Remove(place);
            count--;
            AdmitLocked();
        }

        cancellation.ThrowIfCancellationRequested();
        return false;
    }

    public void Leave(long ownWeight)
    {
        lock (gate)
        {
            weight -= ownWeight;
            AdmitLocked();
        }
    }

    /// <summary>Something was freed that the first request may need.</summary>
    public void Review()
    {
        if (Count > 0)
            Leave(0);
    }

    private void AdmitLocked()
    {
        while (waiters.First is { Value: var next } && (weight == 0 || weight + next.Weight <= weightMax())
            && next.Reserve?.Invoke() is not false)
        {
            waiters.RemoveFirst();
            count--;
            weight += next.Weight;
            next.Entered.SetResult();
        }
    }

    private readonly record struct Waiter(long Weight, Func<bool>? Reserve, TaskCompletionSource Entered);
}
