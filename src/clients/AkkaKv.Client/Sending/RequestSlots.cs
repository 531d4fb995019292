namespace AkkaKv.Client.Sending;

/// <summary>
/// Bounds the requests in flight to one node. The others wait here, in order, and not in the HTTP handler: there the wait would use up
/// the time of the attempt, and a write that started at its end would be indeterminate.
/// </summary>
#pragma warning disable CA1001 // Neither field has a wait handle or a timer, so there is nothing to dispose of.
internal sealed class RequestSlots(int max)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _free = new(max, max);
    private CancellationTokenSource _eviction = new();
    private int _waiting;
    private int _isWatched;

    /// <summary>Requests in flight or waiting.</summary>
    public int Load => max - _free.CurrentCount + Volatile.Read(ref _waiting);

    public bool TryEnter() => _free.Wait(0, CancellationToken.None);

    /// <summary>False when the wait was cancelled or evicted.</summary>
    public async Task<bool> EnterAsync(CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waiting);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Volatile.Read(ref _eviction).Token);
        Task entry = _free.WaitAsync(ended.Token);
        await entry.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
        return entry.IsCompletedSuccessfully;
    }

    public void Leave() => _free.Release();

    /// <summary>Ends all present waits.</summary>
    public void Evict() => Interlocked.Exchange(ref _eviction, new CancellationTokenSource()).Cancel();

    /// <summary>True for one caller at a time, while requests wait.</summary>
    public bool TryBeginWatch() => Volatile.Read(ref _waiting) > 0 && Interlocked.Exchange(ref _isWatched, 1) == 0;

    public void EndWatch() => Interlocked.Exchange(ref _isWatched, 0);
}
