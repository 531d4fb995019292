using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Migration;

/// <summary>The stages of a migration: copy, compare, follow. Each step is repeated until both sides respond. See ADR 116.</summary>
/// <param name="feed">Null without replication.</param>
internal sealed class MigrationRun(
    MigrationSides sides, DatabaseClaims claims, ChangeSet changes, ReplicationFeed? feed, CancellationToken stop)
{
    private const int PipelineKeys = 256;
    private const int PipelinesAtOnce = 4;
    private const int PageKeys = 8192;

    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReadyLagMax = TimeSpan.FromSeconds(1.5);

    private readonly SmallKeyCopy _copy = new(sides, new LargeKeyCopy(sides, changes, feed, stop));

    // A write of these keys had no known outcome, so it may still have arrived after its repetition.
    private readonly ConcurrentDictionary<RedisKey, bool> _doubtful = new();
    private int _retries;
    private volatile bool _isReady;

    /// <summary>The user has been asked to stop the writers.</summary>
    public bool IsReady => _isReady;

    private ProgressLine Progress => sides.Progress;

    /// <summary>Ends when both sides are equal, except for the <see cref="MigrationSides.Failed"/> keys.</summary>
    /// <param name="quiet">The time without writes that ends it; null while the user has not asked for the end.</param>
    /// <returns>The number of keys in Redis.</returns>
    public async Task<long> RunAsync(Func<TimeSpan?> quiet)
    {
        _ = changes.TakeGap();
        foreach ((int database, long keys) in await ClaimAllAsync())
            await CopyIfEmptyAsync(database, keys);

        // A cursor is of no use after a restart, so without a feed only an unbroken comparison proves anything.
        for (int retries = _retries; (await CompareAllAsync() > 0 || retries < _retries) && feed is null; retries = _retries)
            Progress.Announce("comparing again, until no key differs. Have all writers paused?");
        if (feed is not null)
            await FollowAsync(feed, quiet);
        long total = (await ClaimAllAsync()).Sum(static one => one.Keys);
        await RetryAsync(claims.ReleaseAsync);
        return total;
    }

    /// <summary>Claims the databases that have keys in Redis.</summary>
    /// <returns>All claimed ones, with those numbers of keys.</returns>
    public static async Task<(int Database, long Keys)[]> ClaimAllAsync(RespServer source, DatabaseClaims claims, ChangeSet changes)
    {
        Dictionary<int, long> counts = (await source.RequireAsync(0, "info", "keyspace")).Text.Split("\r\n")
            .Select(static line => line.Split(':', '=', ',')).Where(static parts => parts is [['d', 'b', ..], "keys", _, ..])
            .ToDictionary(parts => int.Parse(parts[0][2..]), parts => long.Parse(parts[2]));
        await claims.ClaimAsync(counts.Keys.Where(changes.Covers));
        return [.. claims.Databases.Select(database => (database, counts.GetValueOrDefault(database)))];
    }

    private Task<(int Database, long Keys)[]> ClaimAllAsync() => RetryAsync(() => ClaimAllAsync(sides.Source, claims, changes));

    private async Task CopyIfEmptyAsync(int database, long keys)
    {
        if (!await RetryAsync(() => claims.IsEmptyAsync(database)))
        {
            Progress.Announce($"database {database}: not empty in the cluster, so only the keys that differ are copied");
            return;
        }

        long copied = await ScanAsync(sides.Source, database, keys, CopyMode.Write);
        Progress.Announce($"database {database}: copied {Shown.Count(copied)} keys");
    }

    private async Task FollowAsync(ReplicationFeed replica, Func<TimeSpan?> quiet)
    {
        for (long changedAt = Progress.Time.GetTimestamp(); ; await Task.Delay(RoundPause, Progress.Time, stop))
        {
            // A round brings all writes from before its beginning, so its duration is the lag.
            (TimeSpan? wanted, long began) = (quiet(), Progress.Time.GetTimestamp());
            long offset = await RetryAsync(
                async () => await replica.CatchUpAsync(await sides.Source.RequireAsync(0, "info", "replication")));
            long changed = await CopyAsync(changes.TakeKeys(), CopyMode.Update);
            if (changes.TakeGap() is { } gap)
            {
                Progress.Announce($"{gap}, so all keys are compared again. Do not switch yet");
                (_isReady, changedAt) = (false, began);
                await CompareAllAsync();
                continue;
            }

            (replica.Applied, changedAt, TimeSpan lag) = (offset, changed > 0 ? began : changedAt, Progress.Time.GetElapsedTime(began));
            if (!_isReady && lag < ReadyLagMax)
            {
                _isReady = true;
                Progress.Announce($"ready to switch, with {Shown.Count(sides.Failed.Count)} failed keys: "
                    + "stop all programs that write to Redis, and then press Ctrl-C");
            }

            if (Progress.Time.GetElapsedTime(changedAt, began) >= wanted && await CopyAsync([.. _doubtful.Keys], CopyMode.Update) == 0)
                return;
            Progress.Update($"lag {lag.TotalSeconds:F2} s; {Shown.Count(changed)} keys changed in the last round"
                + (wanted is null ? "" : "; waiting for the writers to stop"));
        }
    }

    /// <returns>The number of keys that differed.</returns>
    private async Task<long> CompareAllAsync()
    {
        // A failed key is in neither scan once Redis has deleted it.
        long different = await CopyAsync([.. sides.Failed.Keys], CopyMode.Compare);
        foreach ((int database, long keys) in await ClaimAllAsync())
        {
            different += await ScanAsync(sides.Source, database, keys, CopyMode.Compare);
            different += await ScanAsync(sides.Target, database, keys, CopyMode.Compare);
        }

        Progress.Announce($"compared all keys, and brought {Shown.Count(different)} up to date");
        return different;
    }

    /// <param name="listed">Of the cluster's keys, it takes only those that Redis lacks.</param>
    private async Task<long> ScanAsync(RespServer listed, int database, long total, CopyMode mode)
    {
        string verb = mode == CopyMode.Write ? "copied" : listed == sides.Source ? "compared" : "looked for deletions among";
        (string cursor, long done, long changed) = ("0", 0, 0);
        do
        {
            RespValue[] page = (await RetryAsync(() => listed.RequireAsync(database, "scan", cursor, "count", PageKeys))).Items;
            RedisKey[] keys = [.. page[1].Items.Select(name => new RedisKey(database, name.Bytes!)).Distinct()];
            changed += await CopyAsync(listed == sides.Source ? keys : await RetryAsync(() => AbsentAsync(database, keys)), mode);
            if (changes.IsCrowded)
                await CopyAsync(changes.TakeKeys(), CopyMode.Update);
            Progress.Update($"database {database}: {verb} {Shown.Count(done += keys.Length)} of about {Shown.Count(total)} keys");
            cursor = page[0].Text;
        }
        while (cursor != "0");
        return changed;
    }

    private async Task<RedisKey[]> AbsentAsync(int database, RedisKey[] keys)
    {
        RespValue[] counts = await sides.Source.AskAsync(database, [.. keys.Select(static key => key.Command("exists"))]);
        return [.. keys.Where((_, at) => counts[at].Number != 1)];
    }

    private async Task<long> CopyAsync(IReadOnlyCollection<RedisKey> keys, CopyMode mode)
    {
        long changed = 0;
        await RetryAsync(() => claims.ClaimAsync(keys.Select(static key => key.Database)));
        await Parallel.ForEachAsync(
            keys.GroupBy(static key => key.Database).SelectMany(static database => database.Chunk(PipelineKeys)),
            new ParallelOptions { MaxDegreeOfParallelism = PipelinesAtOnce, CancellationToken = stop },
            async (some, _) => Interlocked.Add(ref changed, await RetryAsync(() => _copy.CopyAsync(some, mode), some)));
        return changed;
    }

    private async Task RetryAsync(Func<Task> step) => await RetryAsync(async () =>
    {
        await step();
        return true;
    });

    private async Task<T> RetryAsync<T>(Func<Task<T>> step, RedisKey[]? written = null)
    {
        while (true)
        {
            try
            {
                return await step();
            }
            catch (Exception failure) when (failure is IOException or AkkaKvException { Error.IsAccessDenied: false })
            {
                Interlocked.Increment(ref _retries);
                Array.ForEach(written ?? [], key => _doubtful[key] = true);
                await Progress.WaitAsync($"retrying: {failure.Message}", RetryPause, stop);
            }
        }
    }
}
