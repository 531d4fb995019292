using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence;
using Microsoft.Extensions.Logging;
using static AkkaKv.Server.Tests.Features.StoreModel;

namespace AkkaKv.Server.Tests.Features;

/// <summary>Keeps copies of buckets from their histories: in memory, and by a projection into another bucket.</summary>
internal sealed class Followers(FeatureWorld world) : IAsyncDisposable
{
    private const string Projected = "strong:projected";

    private readonly Dictionary<string, (string? Cursor, Dictionary<string, string> Keys)> _copies = [];
    private readonly FailureLog _log = new();
    private CopyProjection? _projection;
    private bool _hasProjected;

    public bool IsProjecting => _projection is not null;

    /// <summary>Continues from the last cursor until the copy equals the model.</summary>
    public async Task FollowAsync()
    {
        string name = world.Model.Settings.HasHistory && world.Draws(50) ? Orders : Users;
        world.Say($"follow {name}");
        (string? cursor, Dictionary<string, string> keys) = _copies.GetValueOrDefault(name, (null, []));
        using var limit = new CancellationTokenSource(Wait.Long);
        await using var changes = world.Client.Bucket<string>(name).FollowAsync(cursor, cancellationToken: limit.Token).GetAsyncEnumerator();
        while (cursor is null || !Lines().SequenceEqual(world.Model.LinesOf(name)))
        {
            (await changes.MoveNextAsync()).ShouldBeTrue();
            if (changes.Current.IsReset)
                keys.Clear();
            foreach (Entry<string> entry in changes.Current.Entries)
            {
                if (entry.Found)
                    keys[entry.Key] = Held.Of(entry.Value!).Marks;
                else
                    keys.Remove(entry.Key);
            }

            cursor = changes.Current.Cursor;
        }

        _copies[name] = (cursor, keys);

        IEnumerable<string> Lines() => keys.Select(entry => $"{entry.Key} {entry.Value}").Order(StringComparer.Ordinal);
    }

    public async Task StartOrStopAsync()
    {
        world.Say(_projection is null ? "start the projection of the users" : "stop the projection of the users");
        await (_projection is null ? StartAsync() : DisposeAsync().AsTask());
    }

    /// <summary>Requires that a running projection reaches the model.</summary>
    public async Task CheckAsync()
    {
        string[] expected = world.Model.LinesOf(Users), found = expected;
        int earlierFailures = _log.Count;
        try
        {
            if (_projection is not null)
                await Wait.UntilAsync("the projection equals its source", IsEqualAsync);
        }
        catch (TimeoutException)
        {
            // The assertion below names the keys.
        }

        found.ShouldBe(expected, _log.Last?.ToString());

        async Task<bool> IsEqualAsync() =>
            (found = (await world.ReadAsync(Projected)).LinesOf(Projected)).SequenceEqual(expected) || _log.Count > earlierFailures + 2;
    }

    /// <summary>Afterwards the projected bucket has no value that its source has lost.</summary>
    public async Task CatchUpAsync()
    {
        if (_hasProjected && _projection is null)
            await StartAsync();
        await CheckAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_projection is null)
            return;
        await _projection.StopAsync(CancellationToken.None);
        _projection.Dispose();
        _projection = null;
    }

    private Task StartAsync()
    {
        (_projection, _hasProjected) = (new CopyProjection(world.Client, _log), true);
        return _projection.StartAsync(CancellationToken.None);
    }

    private sealed class CopyProjection(IAkkaKvClient client, ILogger log)
        : BucketProjectionService<string>(client, client.Bucket<string>(Users), new ProjectionOptions("users"), log)
    {
        private readonly IBucket<string> _copy = client.Bucket<string>(Projected);

        protected override Task HandleAsync(Entry<string> entry, KvTransaction transaction, CancellationToken cancellationToken)
        {
            if (entry.Found)
                transaction.Put(_copy, entry.Key, entry.Value!);
            else
                transaction.Delete(_copy, entry.Key);
            return Task.CompletedTask;
        }

        protected override async Task ResetAsync(CancellationToken cancellationToken)
        {
            await foreach (string key in _copy.KeysAsync(cancellationToken: cancellationToken))
                await _copy.DeleteAsync(key, cancellationToken);
        }
    }
}

/// <summary>Keeps the failures of a projection.</summary>
internal sealed class FailureLog : ILogger
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public Exception? Last { get; private set; }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        Last = exception ?? Last;
        Interlocked.Increment(ref _count);
    }
}
