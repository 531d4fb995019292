using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Migration;

/// <summary>Goes through some keys or all of them, and makes those of the cluster equal to those of Redis.</summary>
/// <remarks>A cursor is of no use with other masters, so a scan ends early when they change. That change has made a gap.</remarks>
internal sealed class KeyPasses(MigrationSides sides, DatabaseClaims claims, ChangeSet changes, StepRetries retries, CancellationToken stop)
{
    private const int PipelineKeys = 256;
    private const int PipelinesAtOnce = 4;
    private const int PageKeys = 8192;

    private readonly SmallKeyCopy _copy = new(sides, new LargeKeyCopy(sides, changes, stop));

    /// <summary>That of the latest comparison of all keys.</summary>
    public TimeSpan ComparisonTime { get; private set; }

    /// <summary>The databases of the latest comparison of all keys.</summary>
    public int[] Compared { get; private set; } = [];

    private ProgressLine Progress => sides.Progress;

    /// <summary>Reads the keys of the databases whose buckets evict or have a default lifetime. It writes nothing.</summary>
    /// <exception cref="Shell.UsageException">A bucket cannot keep the keys of Redis.</exception>
    public async Task RequireFitAsync()
    {
        foreach (int database in (await retries.RunAsync(sides.Source.CountKeysAsync)).Keys.Where(changes.Covers))
        {
            BucketSettings? settings = await retries.RunAsync(() => claims.SettingsOfAsync(database));
            if (settings is null or { EvictAboveBytes: null, DefaultTtl: null })
                continue;
            Progress.Announce($"database {database}: checking that its bucket can keep the keys");
            var fit = new BucketFit(sides.Source, database, settings);
            await foreach (RedisKey[] keys in SourcePagesAsync(database))
                await retries.RunAsync(() => fit.AddAsync(keys));
        }
    }

    /// <summary>Claims the named database, or else those that have keys in Redis.</summary>
    /// <returns>All claimed ones, with those numbers of keys.</returns>
    public Task<(int Database, long Keys)[]> ClaimAllAsync() => retries.RunAsync(async () =>
    {
        Dictionary<int, long> counts = await sides.Source.CountKeysAsync();
        await claims.ClaimAsync(changes.OnlyDatabase is { } named ? [named] : [.. counts.Keys]);
        return claims.Databases.Select(database => (database, counts.GetValueOrDefault(database))).ToArray();
    });

    /// <summary>The databases that only the cluster has keys in; none if the user has named one.</summary>
    public async Task<int[]> FindSurplusAsync() => changes.OnlyDatabase is null ? await retries.RunAsync(claims.FindSurplusAsync) : [];

    public async Task CopyEmptyDatabasesAsync()
    {
        foreach ((int database, long keys) in await ClaimAllAsync())
        {
            Progress.Announce(await retries.RunAsync(() => claims.IsEmptyAsync(database))
                ? $"database {database}: copied {Shown.Count(await CopyAsync(SourcePagesAsync(database), CopyMode.Write, keys))} keys"
                : $"database {database}: not empty in the cluster, so only the keys that differ are copied");
        }
    }

    /// <returns>The number of keys that differed.</returns>
    public async Task<long> CompareAllAsync()
    {
        // A failed key is in neither scan once Redis has deleted it.
        (long began, int version) = (Progress.Time.GetTimestamp(), sides.Source.View.Version);
        long different = await CopyAsync([.. sides.Failed.Keys], CopyMode.Compare);
        (int Database, long Keys)[] claimed = await ClaimAllAsync();
        foreach ((int database, long keys) in claimed)
            different += await CopyAsync(SourcePagesAsync(database).Concat(SurplusPagesAsync(database)), CopyMode.Compare, keys);
        (ComparisonTime, Compared) = (Progress.Time.GetElapsedTime(began), Array.ConvertAll(claimed, static one => one.Database));
        if (version == sides.Source.View.Version)
            Progress.Announce($"compared all keys, and brought {Shown.Count(different)} up to date");
        return different;
    }

    /// <returns>The number of keys that it has changed.</returns>
    public async Task<long> CopyAsync(IReadOnlyCollection<RedisKey> keys, CopyMode mode)
    {
        long changed = 0;
        await retries.RunAsync(() => claims.ClaimAsync(keys.Select(static key => key.Database)));
        await Parallel.ForEachAsync(
            keys.GroupBy(static key => key.Database).SelectMany(static database => database.Chunk(PipelineKeys)),
            new ParallelOptions { MaxDegreeOfParallelism = PipelinesAtOnce, CancellationToken = stop },
            async (some, _) => Interlocked.Add(ref changed, await retries.RunAsync(() => _copy.CopyAsync(some, mode), () => Doubt(some))));
        return changed;

        // A write without a known outcome may still arrive after its repetition.
        void Doubt(RedisKey[] written) => Array.ForEach(written, key => sides.Doubtful[key] = true);
    }

    private async Task<long> CopyAsync(IAsyncEnumerable<RedisKey[]> pages, CopyMode mode, long total)
    {
        (string verb, long done, long changed) = (mode == CopyMode.Write ? "copied" : "compared", 0, 0);
        await foreach (RedisKey[] keys in pages)
        {
            changed += await CopyAsync(keys, mode);
            long followed = changes.IsCrowded ? await CopyAsync(changes.TakeKeys(), CopyMode.Update) : 0;
            changed += mode == CopyMode.Write ? 0 : followed;
            if (keys is [{ Database: var database }, ..])
                Progress.Update($"database {database}: {verb} {Shown.Count(done += keys.Length)} of about {Shown.Count(total)} keys");
        }

        return changed;
    }

    private async IAsyncEnumerable<RedisKey[]> SourcePagesAsync(int database)
    {
        SourceView view = sides.Source.View;
        foreach ((int index, Shard shard) in view.Shards.Index())
        {
            await foreach (RedisKey[] keys in PagesAsync(shard.Server, database, view.Version))
            {
                if (Array.FindAll(keys, key => view.IndexOf(key) != index) is [var first, ..] strays)
                {
                    Progress.Announce($"warning: {shard.Server} has {Shown.Count(strays.Length)} keys of other masters' slots, "
                        + $"such as {first.Entry}. Clients see only what those masters have, so that is copied");
                }

                yield return keys;
            }
        }
    }

    // The keys of the cluster that Redis lacks.
    private async IAsyncEnumerable<RedisKey[]> SurplusPagesAsync(int database)
    {
        long done = 0;
        await foreach (RedisKey[] keys in PagesAsync(sides.Target, database, sides.Source.View.Version))
        {
            Progress.Update($"database {database}: looked for deletions among {Shown.Count(done += keys.Length)} keys");
            yield return await retries.RunAsync(() => AbsentAsync(database, keys));
        }
    }

    private async IAsyncEnumerable<RedisKey[]> PagesAsync(RespServer server, int database, int version)
    {
        for (string? cursor = "0"; cursor is not null && await retries.RunAsync(() => ScanAsync(cursor)) is [var next, var names];)
        {
            yield return [.. names.Items.Select(name => new RedisKey(database, name.Bytes!)).Distinct()];
            cursor = next.Text == "0" ? null : next.Text;
        }

        async Task<RespValue[]> ScanAsync(string from) => sides.Source.View.Version != version ? []
            : (await server.RequireAsync(database, "scan", from, "count", PageKeys)).Items is [_, _] page ? page
            : throw new IOException($"{server} has sent a malformed reply to SCAN");
    }

    private async Task<RedisKey[]> AbsentAsync(int database, RedisKey[] keys)
    {
        List<RedisKey> absent = [];
        foreach (IGrouping<Shard, RedisKey> some in keys.GroupBy(sides.Source.View.ShardOf))
        {
            RespValue[] counts = await some.Key.Server.AskAsync(database, [.. some.Select(static key => key.Command("exists"))]);
            absent.AddRange(some.Where((_, at) => counts[at].Required(some.Key.Server, "exists").Number != 1));
        }

        return [.. absent];
    }
}
