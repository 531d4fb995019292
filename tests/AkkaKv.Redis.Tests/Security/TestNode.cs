using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Redis.Tests.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>The facade over a store in memory, for connections without sockets.</summary>
internal sealed class TestNode : TimeProvider, IServiceProvider
{
    private readonly RedisFacade _facade = new(new("localhost", 6379));
    private readonly Channel<KeyEvent[]> _events = Channel.CreateUnbounded<KeyEvent[]>();
    private TimerCallback? _review;

    public TestNode(IAccessControl? access, bool isOpen = true)
    {
        Gate = new RequestGate(Store);
        Store.List = Store.ListStored;
        Store.Poll = async (query, cancellation) =>
        {
            Watching.TrySetResult();
            return new KeyEventPage(query.Cursor is null ? [] : await _events.Reader.ReadAsync(cancellation), "cursor", []);
        };
        if (isOpen)
            Open(access);
    }

    public static INodePeers NoPeers => new Relay("primary", () => throw new NotSupportedException()) { HasPeerWithoutStructures = false };

    public void Open(IAccessControl? access, INodePeers? peers = null) => _facade.Open(ApiWith(access), peers ?? NoPeers, this, this);

    public IAkkaKvNode ApiWith(IAccessControl? access)
    {
        IAkkaKvNode node = DispatchProxy.Create<IAkkaKvNode, Spy>();
        ((Spy)node).Call = (method, arguments) => method.Name == "get_Access" ? access : Forward(method, arguments);
        return node;
    }

    public FakeAkkaKv Store { get; } = new() { Limits = new KvLimits(ValueBytesMax: 1 << 20) };

    public RequestGate Gate { get; }

    /// <summary>All calls of the node, except those for its limits.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    public TaskCompletionSource Watching { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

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

    public object GetService(Type serviceType) =>
        serviceType == typeof(RequestGate) ? Gate : new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);

    private object? Forward(MethodInfo method, object?[]? arguments)
    {
        if (method.Name != "get_Limits")
            Calls.Enqueue(method.Name);
        if (method.Name == "get_Buckets")
            return new DeletingBuckets(Store, Calls);
        return method.Invoke(Store, arguments);
    }

#pragma warning disable CA1852 // DispatchProxy derives a class from it.
    internal class Spy : DispatchProxy
#pragma warning restore CA1852
    {
        public Func<MethodInfo, object?[]?, object?>? Call { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Call!(targetMethod!, args);
    }
}
