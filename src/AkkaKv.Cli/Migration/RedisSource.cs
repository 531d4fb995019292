using AkkaKv.Backup.Clusters;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>A master of Redis.</summary>
/// <param name="Feed">Null without replication.</param>
/// <param name="Info">Its INFO REPLICATION when it was last confirmed as a master.</param>
internal sealed record Shard(RespServer Server, ReplicationFeed? Feed, RespValue Info)
{
    /// <summary>It changes when the server restarts or is promoted.</summary>
    public string? History => Info.Field("master_replid");
}

/// <param name="Version">Rises with each change of the masters, their slots or their histories.</param>
internal sealed record SourceView(int Version, SourceLayout Layout, Shard[] Shards)
{
    /// <returns>That of its shard; -1 without one.</returns>
    public int IndexOf(RedisKey key) => Layout.Owners?[HashSlot.Of(key.Name)] ?? 0;

    public Shard ShardOf(RedisKey key) => IndexOf(key) is >= 0 and var index
        ? Shards[index]
        : throw new IOException($"slot {HashSlot.Of(key.Name)} of the Redis Cluster has no master");
}

/// <summary>The present masters of Redis, and their feeds. See ADR 123.</summary>
/// <remarks>Invariant: each new version makes a gap, because a new master may lack writes that the cluster has copied.</remarks>
internal sealed class RedisSource(
    SourceServers servers, IMasterLocator locator, ChangeSet changes, ProgressLine progress, CancellationToken stop) : IAsyncDisposable
{
    private readonly SemaphoreSlim _refreshing = new(1);
    private readonly Dictionary<Uri, ReplicationFeed> _feeds = [];
    private readonly HashSet<Uri> _warned = [];
    private volatile SourceView _view = new(0, new([]), []);

    public SourceView View => _view;

    /// <summary>The user has chosen to scan a replica.</summary>
    public bool ReadsReplica { get; init; }

    public bool HasFeeds { get; private set; }

    /// <summary>Connects to all masters as a replica. The next refresh puts the feeds into the view.</summary>
    /// <returns>Why one of them takes no replica; null once all feeds have begun.</returns>
    public async Task<string?> StartFeedsAsync()
    {
        await StopFeedsAsync(except: []);
        string?[] refusals = await Task.WhenAll(_view.Layout.Masters.Select(url => AddFeed(url).TryStartAsync()));
        if (Array.Find(refusals, static one => one is not null) is not { } refusal)
        {
            HasFeeds = true;
            return null;
        }

        // A master that has died meanwhile has not refused anything.
        await StopFeedsAsync(except: []);
        await RefreshAsync();
        return refusal;
    }

    /// <summary>Finds the masters again.</summary>
    /// <exception cref="IOException">Not all keys can be read now.</exception>
    public async Task RefreshAsync()
    {
        await _refreshing.WaitAsync(stop);
        try
        {
            SourceLayout layout = await locator.LocateAsync();
            RespValue[] infos = await Task.WhenAll(layout.Masters.Select(ConfirmAsync));
            await StopFeedsAsync(except: layout.Masters);
            Adopt(layout, [.. layout.Masters.Zip(infos, (url, info) => new Shard(servers[url], FeedOf(url, info), info))]);
            if (layout.Obstacle is { } obstacle)
                throw new IOException(obstacle);
        }
        finally
        {
            _refreshing.Release();
        }
    }

    /// <summary>Waits until the set of changes has all writes so far of the present masters, or a gap.</summary>
    public async Task CatchUpAsync()
    {
        await RefreshAsync();
        await Task.WhenAll(_view.Shards.Select(static shard => shard.Feed!.CatchUpAsync(shard.Info)));
    }

    /// <summary>The number of keys in each database that has some.</summary>
    public async Task<Dictionary<int, long>> CountKeysAsync() =>
        (await Task.WhenAll(_view.Shards.Select(static shard => shard.Server.RequireAsync(0, "info", "keyspace"))))
            .SelectMany(static info => info.Text.Split("\r\n"))
            .Select(static line => line.Split(':', '=', ',')).Where(static parts => parts is [['d', 'b', ..], "keys", _, ..])
            .AggregateBy(static parts => int.Parse(parts[0][2..]), 0L, static (sum, parts) => sum + long.Parse(parts[2])).ToDictionary();

    public async ValueTask DisposeAsync()
    {
        await StopFeedsAsync(except: []);
        _refreshing.Dispose();
    }

    private async Task<RespValue> ConfirmAsync(Uri master)
    {
        RespValue info = await servers.AskAsync(master, "info", "replication");
        return info.Field("role") != "slave" || ReadsReplica ? info : throw new IOException($"{servers[master]} has become a replica");
    }

    private void Adopt(SourceLayout layout, Shard[] shards)
    {
        string? change =
            layout.Masters.Except(_view.Layout.Masters).FirstOrDefault() is { } added ? $"{added.Authority} has become a master"
            : !layout.HasSameOwners(_view.Layout) ? "slots have moved"
            : shards.Where((shard, at) => shard.History != _view.Shards[at].History).Any() ? "Redis has begun a new replication history"
            : null;
        _view = new(_view.Version + (change is null ? 0 : 1), layout, shards);
        if (change is not null)
            changes.NoteGap(change);
    }

    private ReplicationFeed? FeedOf(Uri master, RespValue info)
    {
        if (!HasFeeds)
            return null;
        if (info.Field("min_slaves_good_slaves") is not null && _warned.Add(master))
        {
            progress.Announce($"warning: {servers[master]} counts this command for min-replicas-to-write, "
                + "so it takes writes with one real replica less. Raise that setting by 1 until you switch");
        }

        if (!_feeds.ContainsKey(master))
            AddFeed(master).Start();
        return _feeds[master];
    }

    private ReplicationFeed AddFeed(Uri master) => _feeds[master] = new(servers, master, changes, progress, stop);

    private async Task StopFeedsAsync(Uri[] except)
    {
        foreach (Uri former in _feeds.Keys.Except(except).ToArray())
        {
            await _feeds[former].DisposeAsync();
            _feeds.Remove(former);
        }
    }
}
