namespace AkkaKv.Backup.Clusters;

/// <summary>Calls that open checkpoints on the nodes.</summary>
internal static class Openings
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    /// <summary>Lets a call outlast its cancellation for a moment.</summary>
    /// <remarks>Only the response names a checkpoint. One that is not closed keeps purges from its files until it expires.</remarks>
    public static async Task<T> AwaitAsync<T>(Func<CancellationToken, Task<T>> open, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var late = new CancellationTokenSource();
        await using (cancellation.Register(() => late.CancelAfter(Grace)))
            return await open(late.Token);
    }
}
