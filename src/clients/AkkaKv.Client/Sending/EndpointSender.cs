using System.Net;
using AkkaKv.Api;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>One attempt at one endpoint: takes a slot, limits the time, and records what the result says about the endpoint.</summary>
/// <remarks>Disposal cancels all attempts, so a task that no caller awaits never ends with an unobserved exception.</remarks>
internal sealed class EndpointSender : IDisposable
{
    private readonly AkkaKvClientOptions _options;
    private readonly TimeProvider _time;
    private readonly EndpointRing _endpoints;
    private readonly ConnectionSource _connections;
    private readonly HttpExchange _exchange;
    private readonly CancellationTokenSource _closed = new();
    private int _isDisposed;

    public EndpointSender(AkkaKvClientOptions options, TimeProvider time, EndpointRing endpoints)
    {
        (_options, _time, _endpoints, Closed) = (options, time, endpoints, _closed.Token);
        _connections = new ConnectionSource(options, time);
        _exchange = new HttpExchange(options, time);
        Probe = new CallShape(HttpMethod.Get, "/ready", IsRead: true, [HttpStatusCode.OK], options.AttemptTimeout);
    }

    public CancellationToken Closed { get; }

    /// <summary>Asks whether a node is ready. It needs no slot, because requests that hang may have them all.</summary>
    public CallShape Probe { get; }

    public Task<Attempt> SendAsync(NodeEndpoint endpoint, CallShape shape, Deadline deadline, CancellationToken cancellation) =>
        TryEnter(endpoint, shape)
            ? SendEnteredAsync(endpoint, shape, deadline, cancellation)
            : SendQueuedAsync(endpoint, shape, deadline, cancellation);

    /// <summary>After true the caller must call <see cref="SendEnteredAsync"/>, which frees the slot.</summary>
    public bool TryEnter(NodeEndpoint endpoint, CallShape shape) => !NeedsSlot(shape) || endpoint.Slots.TryEnter();

    public async Task<Attempt> SendEnteredAsync(NodeEndpoint endpoint, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        try
        {
            ThrowIfEnded(cancellation);
            if (!shape.IsLongPoll)
                endpoint.Health.Ask();
            TimeSpan span = TimeSpan.FromTicks(Math.Min(deadline.Left.Ticks, shape.AttemptTimeout.Ticks));
            using var limit = new TimeLimit(span, _time, cancellation, Closed);
            using RentedPool used = _connections.Rent(reloads: false);
            Attempt attempt = await _exchange.SendAsync(used, endpoint, shape, span, limit.Token).ConfigureAwait(false);
            if (attempt.IsUntrusted || attempt.Error is { Code: KvErrorCode.Unauthenticated, Outcome: KvOutcome.NotAttempted })
            {
                // The credentials or the authorities may have been replaced since the request began.
                using RentedPool present = _connections.Rent(reloads: true);
                if (present != used)
                    attempt = await _exchange.SendAsync(present, endpoint, shape, span, limit.Token).ConfigureAwait(false);
            }

            if (attempt.Received is null)
                ThrowIfEnded(cancellation);
            Record(endpoint, attempt);
            return attempt;
        }
        catch (ObjectDisposedException) when (Closed.IsCancellationRequested)
        {
            throw new OperationCanceledException(Closed);
        }
        finally
        {
            if (NeedsSlot(shape))
                endpoint.Slots.Leave();
        }
    }

    /// <summary>Sends a request of the client itself, which does not change the state of the endpoint.</summary>
    public Task<Attempt> SendAsideAsync(NodeEndpoint endpoint, CallShape shape, bool usesHttp2 = false)
    {
        var copy = new NodeEndpoint(endpoint.Url, _options, _time) { IsDiscovered = endpoint.IsDiscovered };
        if (usesHttp2 || endpoint.Http2.IsProven)
            copy.Http2.Prove();
        return SendAsync(copy, shape, new Deadline(_options.Deadline, _time), CancellationToken.None);
    }

    public void Use(Credentials? credentials) => _connections.Use(credentials);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        _closed.Cancel();
        _connections.Dispose();
        _closed.Dispose();
    }

    /// <summary>Waits for a slot. Null means the same as true from <see cref="TryEnter"/>.</summary>
    public async Task<Attempt?> EnterAsync(NodeEndpoint endpoint, Deadline deadline, CancellationToken cancellation)
    {
        var span = TimeSpan.FromTicks(Math.Max(0, (deadline.Left - _options.LeastForAttempt).Ticks));
        using var limit = new TimeLimit(span, _time, cancellation, Closed);
        Task<bool> entry = endpoint.Slots.EnterAsync(limit.Token);
        _ = WatchQueueAsync(endpoint);
        if (await entry.ConfigureAwait(false))
        {
            if (!ShouldAvoid(endpoint))
                return null;
            endpoint.Slots.Leave();
        }

        ThrowIfEnded(cancellation);
        KvError error = limit.Token.IsCancellationRequested
            ? ClientErrors.NoSlot(endpoint.Url, _options.ConnectionsPerEndpointMax)
            : ClientErrors.NoConnection(endpoint.Url, "it has failed while this call waited for it");
        return new Attempt(null, error, NothingSent: true) { IsEvicted = error.Code != KvErrorCode.Busy };
    }

    // A node that hangs frees no slot. One timer for its whole queue sends the waiting calls elsewhere.
    private async Task WatchQueueAsync(NodeEndpoint endpoint)
    {
        while (endpoint.Slots.TryBeginWatch())
        {
            await Task.Delay(_options.HedgeAfter, _time, Closed).ConfigureAwait(false);
            if (ShouldAvoid(endpoint))
                endpoint.Slots.Evict();
            endpoint.Slots.EndWatch();
        }
    }

    private bool ShouldAvoid(NodeEndpoint endpoint) => endpoint.IsSuspect && _endpoints.NextBut([endpoint]) is not null;

    private async Task<Attempt> SendQueuedAsync(NodeEndpoint endpoint, CallShape shape, Deadline deadline, CancellationToken token) =>
        await EnterAsync(endpoint, deadline, token).ConfigureAwait(false)
        ?? await SendEnteredAsync(endpoint, shape, deadline, token).ConfigureAwait(false);

    private bool NeedsSlot(CallShape shape) => !shape.IsLongPoll && !ReferenceEquals(shape, Probe);

    private static void Record(NodeEndpoint endpoint, Attempt attempt)
    {
        bool isLost = attempt is { Received: null, Error.Code: not KvErrorCode.Busy };
        if (isLost)
            endpoint.Http2.Forget();
        if (isLost || attempt.IsAboutNode || attempt.EndsConnection)
            endpoint.Fail();
        else if (attempt.Error is not null)
            endpoint.Health.Refuse();
    }

    private void ThrowIfEnded(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Closed.ThrowIfCancellationRequested();
    }
}
