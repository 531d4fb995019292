using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Eviction;
using AkkaKv.Server.Tests.Backups;
using AkkaKv.Server.Tests.Purging;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Server.Tests.Features;

/// <summary>A cluster on disks, its clock, and the model that it must equal.</summary>
internal sealed class FeatureWorld(int seed) : IAsyncDisposable
{
    /// <summary>The lifetime of every key that expires. It ends before the clock's next hour.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(30);

    private readonly List<string> _steps = [];
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow;
    private int _marks;

    public Random Random { get; } = new(seed);

    public int Nodes { get; } = (seed % 16) switch { 0 => 5, 4 or 8 or 12 => 3, _ => 1 };

    public MovedClock Clock { get; } = new();

    /// <summary>The hours by which the clock has jumped.</summary>
    public int Hour { get; private set; }

    public ScratchDirectory Files { get; } = new();

    public LocalCluster Cluster { get; private set; } = null!;

    public StoreModel Model { get; set; } = new();

    /// <summary>The client of a node that the seed chooses for each call.</summary>
    public IAkkaKvClient Client => Cluster.ClientOf(Random.Next(Nodes));

    /// <summary>A size above all live keys of the cache, even if one partition has them all.</summary>
    public long RoomyBytes => Nodes switch { 1 => 1, 3 => 4, _ => 16 } * 100_000L;

    public string Steps => string.Join('\n', _steps);

    public void Say(string step) => _steps.Add(step);

    public string NextMark() => Held.MarkOf(++_marks);

    public bool Draws(int percent) => Random.Next(100) < percent;

    public T Pick<T>(params IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    /// <summary>Starts an empty cluster in place of the present one.</summary>
    public async Task FoundAsync()
    {
        if (Cluster is not null)
            await Cluster.DisposeAsync();
        Cluster = await LocalCluster.StartAsync(Nodes, Clock, actors => actors with
        {
            Eviction = EvictionScope.Caches,
            ExpiryInterval = TimeSpan.FromMilliseconds(200),
            Membership = actors.Membership with { Tick = TimeSpan.FromMilliseconds(100) },
        });
        Model = new StoreModel();
    }

    /// <summary>Values expire by the median of the members' clocks, so each node notices the jump only by gossip.</summary>
    public async Task PassHourAsync()
    {
        await Cluster.ClientOf(0).Bucket<int>("clock").PutAsync("probe", 1, Lifetime);
        Clock.Advance(TimeSpan.FromHours(1));
        Model = Model.At(++Hour);
        await Wait.UntilAsync("all nodes follow the jump", () => Cluster.Nodes.All(node => ((ILocalNode)node).ClockCorrection.Duration() < Lifetime));
        foreach (IBucket<int> probes in Enumerable.Range(0, Nodes).Select(node => Cluster.ClientOf(node).Bucket<int>("clock")))
        {
            await Wait.UntilAsync("the probe has expired", async () => await probes.GetAsync("probe") == 0);

            // A node refuses an expiry while its clock is ahead of those that it knows, and the client repeats the write.
            await probes.PutAsync("agreed", 1, Lifetime);
        }
    }

    /// <summary>Runs the command line on the test's clock.</summary>
    public Task<CliRun> TryAsync(string[] arguments, byte[]? input = null) =>
        CliRun.RunAsync([.. arguments, "-e", Cluster.Url], input, time: Clock);

    public async Task<CliRun> RunAsync(params string[] arguments)
    {
        CliRun run = await TryAsync(arguments);
        run.Code.ShouldBe(0, run.Error + run.Out);
        return run;
    }

    /// <summary>Requires that listings and reads show exactly the model's keys and settings.</summary>
    public async Task CheckAsync()
    {
        if (Model.Settings.Cache == CacheSize.Tiny)
            await DrainCacheAsync();
        StoreModel found = await ReadAsync(StoreModel.Buckets);
        string[] differences = [.. Model.Keys.Keys.Union(found.Keys.Keys)
            .Select(place => (place, expected: Model.Keys.GetValueOrDefault(place), actual: found.Keys.GetValueOrDefault(place)))
            .Where(key => key.expected != key.actual)
            .Select(key => $"{key.place} must be {key.expected?.ToString() ?? "absent"}; found {key.actual?.ToString() ?? "none"}")];
        string.Join('\n', differences).ShouldBeEmpty();
    }

    public async Task<StoreModel> ReadAsync(params IEnumerable<string> buckets)
    {
        (IAkkaKvClient client, var found) = (Cluster.ClientOf(_steps.Count % Nodes), new StoreModel());
        foreach (string bucket in buckets)
        {
            EntryKey[] listed = await client.AllKeysAsync(new KeyQuery(bucket)).ToArrayAsync();
            foreach (EntryKey[] keys in listed.Chunk(100))
            {
                foreach ((EntryKey key, KvResult<EntrySnapshot> read) in keys.Zip(await client.GetManyAsync(keys)))
                    found = found.With(new Place(bucket, Encoding.UTF8.GetString(key.Name.Span)), HeldOf(read.Value));
            }
        }

        return found;
    }

    public async Task<ModelSettings> ReadSettingsAsync()
    {
        BucketSettings? orders = (await Cluster.Api.Buckets.GetAsync(StoreModel.Orders)).Value.Settings;
        long? size = (await Cluster.Api.Buckets.GetAsync(StoreModel.Cache)).Value.Settings?.EvictAboveBytes;
        CacheSize cache = size is null ? CacheSize.None : size == RoomyBytes ? CacheSize.Roomy : CacheSize.Tiny;
        return new ModelSettings(cache, orders?.History is not null, orders?.DefaultTtl is not null);
    }

    public async ValueTask DisposeAsync()
    {
        if (Cluster is not null)
            await Cluster.DisposeAsync();
        Files.Dispose();
    }

    // The model cannot know whether a cache keeps its last key, so the test deletes that one.
    private async Task DrainCacheAsync()
    {
        await Wait.UntilAsync("the cache has one key", async () => (await Cluster.Node.CountKeysAsync(new(StoreModel.Cache))).Value.Counted <= 1);
        foreach ((Place place, Held held) in (await ReadAsync(StoreModel.Cache)).Keys)
        {
            held.ShouldBe(Model.Keys.GetValueOrDefault(place));
            await Cluster.RedisAsync($"del {place.Key}");
        }

        Model = Model.Without((place, _) => place.Bucket == StoreModel.Cache);
    }

    private Held? HeldOf(EntrySnapshot read) => !read.Found ? null : Held.Of(
        string.Concat(read.Siblings.Select(sibling => Encoding.Latin1.GetString(sibling.Value.Span))),
        read.Siblings[0].ExpiresAt is { } end ? (int)(end - _start).TotalHours : null);
}
