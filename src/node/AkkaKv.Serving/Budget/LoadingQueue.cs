namespace AkkaKv.Serving.Budget;

/// <summary>
/// Bounds the bytes of large objects that replicas load at one time. Event loops load, check and copy these bytes, and every small request
/// waits behind them. Further reads wait here instead, in their order. The budget of responses bounds their number.
/// </summary>
/// <param name="bytesMax">A larger object is loaded alone.</param>
internal sealed class LoadingQueue(Func<long> bytesMax)
{
    private readonly Lock gate = new();
    private readonly LinkedList<(long Bytes, TaskCompletionSource Entered)> waiting = [];
    private long loading;

    /// <summary>Each true is paired with one <see cref="Leave"/>.</summary>
    /// <returns>False after the timeout.</returns>
    public async ValueTask<bool> TryEnterAsync(long bytes, TimeSpan timeout, CancellationToken cancellation)
    {
        LinkedListNode<(long Bytes, TaskCompletionSource Entered)> place;
        lock (gate)
        {
            place = waiting.AddLast((bytes, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            AdmitLocked();
        }

        await place.Value.Entered.Task.WaitAsync(timeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            if (place.List is null)
                return true;
            waiting.Remove(place);
            AdmitLocked();
        }

        cancellation.ThrowIfCancellationRequested();
        return false;
    }

    public void Leave(long bytes)
    {
        lock (gate)
        {
            loading -= bytes;
            AdmitLocked();
        }
    }

    private void AdmitLocked()
    {
        while (waiting.First is { Value: var next } && (loading == 0 || loading + next.Bytes <= bytesMax()))
        {
            waiting.RemoveFirst();
            loading += next.Bytes;
            next.Entered.SetResult();
        }
    }
}
