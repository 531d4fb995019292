using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Migration;

/// <summary>Repeats a step of a migration, each time with the present masters, until it has failed for too long.</summary>
internal sealed class StepRetries(RedisSource source, TimeSpan limit, ProgressLine progress, CancellationToken stop)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private int _failures;

    public TimeSpan Limit => limit;

    /// <summary>Those of all steps so far.</summary>
    public int Failures => Volatile.Read(ref _failures);

    /// <inheritdoc cref="RunAsync{T}"/>
    public async Task RunAsync(Func<Task> step) => await RunAsync(async () =>
    {
        await step();
        return true;
    });

    /// <exception cref="MigrationException">The limit has passed.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> step, Action? failed = null)
    {
        for ((long At, SourceLayout Layout)? first = null; ;)
        {
            try
            {
                if (first is not null)
                    await source.RefreshAsync();
                return await step();
            }
            catch (Exception failure) when (failure is IOException or AkkaKvException { Error.IsAccessDenied: false })
            {
                Interlocked.Increment(ref _failures);
                failed?.Invoke();

                // A resharding may take hours, so each slot that has arrived restarts the time.
                if (first is null || !first.Value.Layout.HasSameOwners(source.View.Layout))
                    first = (progress.Time.GetTimestamp(), source.View.Layout);
                if (progress.Time.GetElapsedTime(first.Value.At) >= limit)
                    throw new MigrationException($"giving up after {limit.TotalSeconds} s: {failure.Message.TrimEnd('.')}");
                await progress.WaitAsync($"retrying: {failure.Message}", Pause, stop);
            }
        }
    }
}
