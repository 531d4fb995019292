using System.Net;
using AkkaKv.Api;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>
/// Sends a call until it succeeds, must not be repeated, or has used all its attempts or its time. A call that repeats only
/// a part of its work, such as the refused keys of a batch, passes the same deadline each time.
/// </summary>
/// <remarks>
/// It repeats requests that could not be sent, reads with a retryable error, and writes that were refused as
/// not attempted and retryable. It repeats an indeterminate write only with an option. If one attempt of a write was indeterminate,
/// so is the call, even if a later attempt is refused.
/// </remarks>
internal sealed class RequestSender : IDisposable
{
    private readonly AkkaKvClientOptions _options;
    private readonly TimeProvider _time;
    private readonly EndpointRing _endpoints;
    private readonly EndpointSender _sender;
    private readonly AttemptRouter _router;
    private readonly Backoff _backoff;
    private long _retries;

    public RequestSender(AkkaKvClientOptions options, TimeProvider time, Random random)
    {
        _options = options;
        _time = time;
        _endpoints = new EndpointRing(options, time);
        _sender = new EndpointSender(options, time, _endpoints);
        _router = new AttemptRouter(options, time, _endpoints, _sender, CountRetry);
        _backoff = new Backoff(options.BackoffMin, options.BackoffMax, random);
    }

    /// <summary>Attempts beyond the first, over all calls.</summary>
    public long Retries => Interlocked.Read(ref _retries);

    public EndpointRing Endpoints => _endpoints;

    public Deadline NewDeadline() => new(_options.Deadline, _time);

    public Task<Attempt> SendAsync(CallShape shape, CancellationToken cancellation) => SendAsync(shape, NewDeadline(), cancellation);

    public Task<Attempt> SendAsync(CallShape shape, Deadline deadline, CancellationToken cancellation) =>
        SendAsync(shape, deadline, span: null, cancellation);

    /// <remarks>The span is null when the sampler has not seen the call yet.</remarks>
    public Task<Attempt> SendAsync(CallShape shape, Deadline deadline, CallSpan? span, CancellationToken cancellation) =>
        CallTelemetry.IsWanted
            ? CallTelemetry.ObserveAsync(RepeatAsync, shape, deadline, span, cancellation)
            : RepeatAsync(shape, deadline, cancellation);

    private async Task<Attempt> RepeatAsync(CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        bool indeterminate = false;
        (int unsent, int untrusted) = (0, 0);
        for (int attempt = 1; ; attempt++)
        {
            Task<Attempt> sent = _router.SendAsync(shape, isFirst: attempt == 1, deadline, cancellation);
            await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ThrowIfCancelled(sent, cancellation);
            Attempt result = await sent.ConfigureAwait(false);
            if (result.Error is not { } error)
                return result;
            if (result.IsEvicted && deadline.Left >= _options.LeastForAttempt)
            {
                attempt--;
                CountRetry();
                continue;
            }

            indeterminate |= error.Outcome == KvOutcome.Indeterminate;
            untrusted = result.IsUntrusted ? untrusted + 1 : 0;
            if (!MayRepeat(shape, result) || attempt >= _options.AttemptsMax || untrusted == _endpoints.Count)
                return Final(result, indeterminate, attempt);
            unsent = result.IsAboutNode ? unsent + 1 : 0;
            bool anotherEndpointIsFree = unsent > 0 && unsent < _endpoints.Count;
            if (!anotherEndpointIsFree && !await PauseAsync(attempt, result.RetryAfter, deadline, cancellation).ConfigureAwait(false))
                return Final(result, indeterminate, attempt);
            if (deadline.Left < _options.LeastForAttempt)
                return Final(result, indeterminate, attempt);
            CountRetry();
        }
    }

    /// <summary>One attempt at the next endpoint, without telemetry.</summary>
    public async Task<Attempt> AttemptAsync(CallShape shape, Deadline deadline)
    {
        Task<Attempt> sent = _router.SendAsync(shape, isFirst: true, deadline, CancellationToken.None);
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ThrowIfCancelled(sent, CancellationToken.None);
        return await sent.ConfigureAwait(false);
    }

    /// <summary>One attempt at one endpoint, no other.</summary>
    public async Task<Attempt> OnceAsync(Uri url, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        NodeEndpoint endpoint = _endpoints.Find(url) ?? new NodeEndpoint(url, _options, _time);
        Task<Attempt> sent = _sender.SendAsync(endpoint, shape, deadline, cancellation);
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ThrowIfCancelled(sent, cancellation);
        return await sent.ConfigureAwait(false);
    }

    /// <summary>Waits before retry number <paramref name="retry"/>; false when there is not enough time left.</summary>
    public async Task<bool> PauseAsync(int retry, TimeSpan? asked, Deadline deadline, CancellationToken cancellation)
    {
        var pause = _backoff.Pause(retry, asked);
        if (pause + _options.LeastForAttempt > deadline.Left)
            return false;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _sender.Closed);
        Task delay = Task.Delay(pause, _time, ended.Token);
        await delay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ThrowIfCancelled(delay, cancellation);
        return true;
    }

    public void Use(Credentials? credentials) => _sender.Use(credentials);

    public void CountRetry() => Interlocked.Increment(ref _retries);

    public void Dispose() => _sender.Dispose();

    // The caller gets its own token, and not a linked one. Any other cancellation is the disposal of the client.
    private static void ThrowIfCancelled(Task ended, CancellationToken cancellation)
    {
        if (!ended.IsCanceled)
            return;
        cancellation.ThrowIfCancellationRequested();
        throw new ObjectDisposedException("AkkaKvClient", "The client was disposed. A write that was under way may have taken effect.");
    }

    private static bool MayRepeat(CallShape shape, Attempt attempt)
    {
        var error = attempt.Error!;
        if (attempt.NothingSent)
            return true;
        if (error.Outcome == KvOutcome.Indeterminate)
            return shape.RepeatIndeterminate;
        return error.Retryable;
    }

    private static Attempt Final(Attempt result, bool indeterminate, int attempts)
    {
        var error = result.Error!;
        if (attempts > 1)
            error = error with { Detail = $"{error.Detail} ({attempts} attempts)" };
        if (indeterminate)
            error = error with { Outcome = KvOutcome.Indeterminate };
        return result with { Error = error };
    }
}
