namespace AkkaKv.Client.Sending;

/// <summary>
/// Bounds the requests in flight to one node. The others wait here, in order, and not in the HTTP handler: there the wait would use up
/// the time of the attempt, and a write that started at its end would be indeterminate.
/// </summary>
#pragma warning disable CA1001 // The semaphore has no wait handle, so there is nothing to dispose of.
internal sealed class RequestSlots(int max)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _free = new(max, max);
    private int _waiting;

    /// <summary>Requests in flight or waiting.</summary>
    public int Load => max - _free.CurrentCount + Volatile.Read(ref _waiting);

    public bool TryEnter() => _free.Wait(0, CancellationToken.None);

    /// <summary>False when the wait was cancelled.</summary>
    public async Task<bool> EnterAsync(CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waiting);
        Task entry = _free.WaitAsync(cancellation);
        await entry.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
        return entry.IsCompletedSuccessfully;
    }

    public void Leave() => _free.Release();
}
