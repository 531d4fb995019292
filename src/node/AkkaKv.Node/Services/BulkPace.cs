using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Node.Services;

/// <summary>
/// Makes large batches of ids one at a time, on the thread pool. A caller may be on an event loop, where each would delay all other
/// requests by milliseconds. The limit on requests in flight bounds the callers that wait.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class BulkPace
{
    private const int InlineCountMax = 100;

    private readonly SemaphoreSlim _turn = new(1);

    public async ValueTask<T> RunAsync<T>(int count, Func<T> make, CancellationToken cancellation)
    {
        if (count <= InlineCountMax)
            return make();
        await _turn.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // Behind the pool's other work, which a continuation would overtake.
            await Task.Yield();
            return make();
        }
        finally
        {
            _turn.Release();
        }
    }
}
