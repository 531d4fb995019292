using System.Runtime.CompilerServices;

namespace AkkaKv.Persistence.Storage;

/// <summary>Ways to wait for requests that may hang, because their partition is down.</summary>
internal static class Waiting
{
    private static readonly TimeSpan HedgeDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until the task has ended, however it ends.</summary>
    public static ConfiguredTaskAwaitable WithoutThrowing(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Whether the task has ended in time, however it has ended.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan time, TimeProvider clock)
    {
        await task.WaitAsync(time, clock, CancellationToken.None).WithoutThrowing();
        return task.IsCompleted;
    }

    /// <summary>Reads a further copy whenever the earlier ones are late, and returns the first result.</summary>
    public static async Task<T> AnyCopyAsync<T>(
        int copies, Func<int, CancellationToken, Task<T>> read, TimeProvider clock, CancellationToken cancellation)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<T>> reads = [read(0, others.Token)];
        while (reads.Count < copies && !await Task.WhenAny(reads).EndsWithinAsync(HedgeDelay, clock))
            reads.Add(read(reads.Count, others.Token));
        Task<T> first = await Task.WhenAny(reads);
#pragma warning disable CA1849, MA0042 // CancelAsync would leave the caller's scheduler.
        others.Cancel();
#pragma warning restore CA1849, MA0042
        return await first;
    }
}
