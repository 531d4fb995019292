namespace AkkaKv.Node.Metrics;

/// <summary>
/// Makes an expensive result once for several callers. A caller never gets a result that was begun before its call:
/// callers that arrive during one run share the next run.
/// </summary>
/// <param name="make">Makes the result. It has its own timeout.</param>
/// <param name="pause">
/// The minimum time from the start of one run to the start of the next, so that many callers do not occupy the node.
/// </param>
/// <param name="clock">Measures the pause.</param>
internal sealed class SharedCall<T>(Func<Task<T>> make, TimeSpan pause, TimeProvider clock)
{
    private readonly Lock _turn = new();
    private Task _running = Task.CompletedTask;
    private Task<T>? _next;
    private int _callersOfNext;

    /// <summary>Returns a result whose run begins after the call.</summary>
    public Task<T> GetAsync(CancellationToken cancellation)
    {
        lock (_turn)
        {
            _callersOfNext++;
            _next ??= RunNextAsync(_running);
            return _next.WaitAsync(cancellation);
        }
    }

    private async Task<T> RunNextAsync(Task before)
    {
        // This also leaves the lock of the caller.
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        Task<T> run;
        lock (_turn)
        {
            bool isShared = _callersOfNext > 1;
            _callersOfNext = 0;
            run = make();
            _running = isShared ? Task.WhenAll(run, Task.Delay(pause, clock)) : run;
            _next = null;
        }

        return await run;
    }
}
