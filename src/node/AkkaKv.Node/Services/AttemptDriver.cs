using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Runs an <see cref="AttemptLoop"/> in real time, for the transactions of all protocols.</summary>
internal static class AttemptDriver
{
    /// <inheritdoc cref="ICommandStore.TransactAsync"/>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public static async ValueTask<(KvError? Error, bool IsOutage)> RunAsync(ITransactionBody body, AttemptLoop loop, TimeProvider clock)
    {
        long began = clock.GetTimestamp();
        while (loop.Error is null && await body.AttemptAsync(loop.Next) is { } failed)
        {
            // A failure arrives on an event loop, and the next attempt may be too long for one.
            loop.OnFailure(failed, clock.GetElapsedTime(began));
            if (loop.Error is null)
                await Task.Delay(loop.Pause, clock).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        return (loop.Error, loop.EndedInOutage);
    }
}
