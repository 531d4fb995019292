using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>A facade of a real node, for connections without sockets. Its watchers get only the events that the test gives it.</summary>
internal sealed class TestNode(ObservedStore store) : TimeProvider, IServiceProvider
{
    private readonly RedisFacade _facade = new(new("localhost", 6379));
    private readonly Channel<KeyEvent[]> _events = Channel.CreateUnbounded<KeyEvent[]>();
    private TimerCallback? _review;

    public RequestGate Gate { get; } = new(store.Node);

    public TestNode Open(IAccessControl? access, IFacadeHost? peers = null)
    {
        _facade.Open(ApiWith(access), peers ?? store.Peers, this, this);
        return this;
    }

    public IAkkaKvNode ApiWith(IAccessControl? access) => store.ApiWith(new(StringComparer.Ordinal)
    {
        ["get_Access"] = _ => access,
        [nameof(IKeyWatcher.PollEventsAsync)] = arguments => Spy.ResultOf(PollAsync((WatchQuery)arguments![0]!, (CancellationToken)arguments[^1]!)),
    });

    public TestConnection Connect(bool isMemcached = false, X509Certificate2? certificate = null) =>
        new(isMemcached ? _facade.ServeMemcachedAsync : _facade.ServeAsync, certificate);

    /// <summary>Sends lines on a new connection, and returns all replies.</summary>
    public async Task<string> AskAsync(string lines, bool isMemcached = false, X509Certificate2? certificate = null)
    {
        await using TestConnection connection = Connect(isMemcached, certificate);
        return await connection.FinishAsync(lines);
    }

    public void Notify(params EntryKey[] written) =>
        _events.Writer.TryWrite([.. written.Select(key => new KeyEvent(KeyEventKind.Put, key))]);

    /// <summary>Is added to the monotonic clock.</summary>
    public TimeSpan Skipped { get; set; }

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);

    /// <summary>Fires the timer with the period of a second. All others are real.</summary>
    public void PassSecond() => _review.ShouldNotBeNull()(state: null);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (period == TimeSpan.FromSeconds(1))
            (_review, dueTime) = (callback, Timeout.InfiniteTimeSpan);
        return base.CreateTimer(callback, state, dueTime, period);
    }

    public object GetService(Type serviceType) => serviceType == typeof(RequestGate) ? Gate
        : serviceType == typeof(ILogger<RedisFacade>) ? NullLogger<RedisFacade>.Instance
        : new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);

    private async ValueTask<KvResult<KeyEventPage>> PollAsync(WatchQuery query, CancellationToken cancellation) =>
        new KeyEventPage(query.Cursor is null ? [] : await _events.Reader.ReadAsync(cancellation), "cursor", []);
}
