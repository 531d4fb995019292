using System.Threading.RateLimiting;
using AkkaKv.Api;

namespace AkkaKv.Redis.Execution;

/// <summary>Lets large transactions wait in their order, so that those of a node's clients together have the keys of the largest.</summary>
internal sealed class LargeTurns
{
    private const int Shares = 64;

    // It has no timer and no handle, so nothing needs to be disposed.
    private ConcurrencyLimiter Limiter { get; } = new(new()
    {
        PermitLimit = Shares,
        QueueLimit = int.MaxValue,
        QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
    });

    /// <returns>Its end lets the next ones run.</returns>
    public async ValueTask<IDisposable> AwaitAsync(int keys, TransactionLimits limits) =>
        await Limiter.AcquireAsync((int)Math.Clamp((long)keys * Shares / limits.Keys, 1, Shares), CancellationToken.None);
}
