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
/// <para>
/// An endpoint that hangs delays only calls that it is already handling. A read is also sent to a second endpoint when the first does
/// not respond. A write must not be sent twice, so it goes only to an endpoint that has just responded. If there is none, a
/// read of /ready finds one.
/// </para>
/// </remarks>
internal sealed class RequestSender : IDisposable
{
    private readonly AkkaKvClientOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpExchange _exchange;
    private readonly EndpointRing _endpoints;
    private readonly Backoff _backoff;
    private readonly CallShape _probe;
    private readonly CancellationTokenSource _closed = new();
    private long _retries;

    public RequestSender(AkkaKvClientOptions options, TimeProvider time, Random random)
    {
        _options = options;
        _time = time;
        _endpoints = new EndpointRing(options, time);
        _exchange = new HttpExchange(options, time, url => _endpoints.Find(url)?.Answer());
        _backoff = new Backoff(options.BackoffMin, options.BackoffMax, random);
        _probe = new CallShape(HttpMethod.Get, "/ready", IsRead: true, [HttpStatusCode.OK], options.AttemptTimeout);
    }

    /// <summary>Attempts beyond the first, over all calls.</summary>
    public long Retries => Interlocked.Read(ref _retries);

    /// <summary>
    /// No attempt begins with less time than this, because a timeout would turn a refused write into
    /// one whose outcome is unknown.
    /// </summary>
    private TimeSpan LeastForAttempt => (_options.AttemptTimeout < _options.Deadline ? _options.AttemptTimeout : _options.Deadline) / 3;

    public Deadline NewDeadline() => new(_options.Deadline, _time);

    public Task<Attempt> SendAsync(CallShape shape, CancellationToken cancellation) => SendAsync(shape, NewDeadline(), cancellation);

    public async Task<Attempt> SendAsync(CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        bool indeterminate = false;
        (int unsent, int untrusted) = (0, 0);
        for (int attempt = 1; ; attempt++)
        {
            var result = await AttemptAsync(shape, deadline, cancellation);
            if (result.Error is not { } error)
                return result;
            indeterminate |= error.Outcome == KvOutcome.Indeterminate;
            untrusted = result.IsUntrusted ? untrusted + 1 : 0;
            if (!MayRepeat(shape, result) || attempt >= _options.AttemptsMax || untrusted == _endpoints.Count)
                return Final(result, indeterminate, attempt);
            unsent = IsAboutNode(result) ? unsent + 1 : 0;
            bool anotherEndpointIsFree = unsent > 0 && unsent < _endpoints.Count;
            if (!anotherEndpointIsFree && !await PauseAsync(attempt, result.RetryAfter, deadline, cancellation))
                return Final(result, indeterminate, attempt);
            if (deadline.Left < LeastForAttempt)
                return Final(result, indeterminate, attempt);
            CountRetry();
        }
    }

    /// <summary>One attempt at one endpoint, no other.</summary>
    public async Task<Attempt> OnceAsync(Uri url, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        var endpoint = _endpoints.Find(url);
        endpoint?.Ask();
        var limit = deadline.Left < shape.AttemptTimeout ? deadline.Left : shape.AttemptTimeout;
        var result = await _exchange.SendAsync(url, shape, limit, cancellation);
        if (result.Received is null || IsAboutNode(result) || result.EndsConnection)
            endpoint?.Fail();
        return result;
    }

    /// <summary>Waits before retry number <paramref name="retry"/>; false when there is not enough time left.</summary>
    public async Task<bool> PauseAsync(int retry, TimeSpan? asked, Deadline deadline, CancellationToken cancellation)
    {
        var pause = _backoff.Pause(retry, asked);
        if (pause + LeastForAttempt > deadline.Left)
            return false;
        await Task.Delay(pause, _time, cancellation);
        return true;
    }

    public void Use(Credentials? credentials) => _exchange.Use(credentials);

    public void CountRetry() => Interlocked.Increment(ref _retries);

    public void Dispose()
    {
        if (_closed.IsCancellationRequested)
            return;
        _closed.Cancel();
        _exchange.Dispose();
        _closed.Dispose();
    }

    private async Task<Attempt> AttemptAsync(CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_closed.IsCancellationRequested, this);
        for (int probes = 0; probes < _endpoints.Count && _endpoints.BeginProbe() is { } suspect; probes++)
            _ = ProbeAsync(suspect);
        var next = _endpoints.Next();
        if (_endpoints.Count == 1)
            return await OnceAsync(next.Url, shape, deadline, cancellation);
        if (shape.MayHedge)
            return await HedgeAsync(next, shape, deadline, cancellation);
        return await SendProvenAsync(next, shape, deadline, cancellation);
    }

    /// <summary>Sends a write to an endpoint that has just responded. If none is ready, sends it to one that responded.</summary>
    private async Task<Attempt> SendProvenAsync(
        EndpointHealth endpoint, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        Uri? unready = null;
        for (int check = 1; !endpoint.IsProven; check++)
        {
            var proof = await HedgeAsync(endpoint, _probe, deadline, cancellation);
            unready = proof.Received?.Endpoint ?? unready;
            if (unready is null)
                return proof with { NothingSent = true };
            if (proof.Received is null || check == _endpoints.Count)
                return await OnceAsync(unready, shape, deadline, cancellation);
            endpoint = _endpoints.Find(unready) is { IsProven: true } proven ? proven : _endpoints.Next();
        }

        return await OnceAsync(endpoint.Url, shape, deadline, cancellation);
    }

    /// <summary>Sends a read, and sends it to further endpoints while the earlier ones do not respond. Uses the first response.</summary>
    private async Task<Attempt> HedgeAsync(EndpointHealth first, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<EndpointHealth> asked = [first];
        long askedAt = _time.GetTimestamp();
        List<Task<Attempt>> underWay = [OnceAsync(first.Url, shape, deadline, answered.Token)];
        try
        {
            while (true)
            {
                var silence = Task.Delay(_options.HedgeAfter, _time, answered.Token);
                var ended = await Task.WhenAny([.. underWay, silence]);
                if (ended is Task<Attempt> attempt)
                {
                    underWay.Remove(attempt);
                    var result = await attempt;
                    if (underWay.Count == 0 || IsAnswer(result))
                        return result;
                }

                cancellation.ThrowIfCancellationRequested();
                if (ended == silence && !asked[^1].HasAnsweredSince(askedAt) && _endpoints.NextBut(asked) is { } other)
                {
                    CountRetry();
                    asked.Add(other);
                    askedAt = _time.GetTimestamp();
                    underWay.Add(OnceAsync(other.Url, shape, deadline, answered.Token));
                }
            }
        }
        finally
        {
            answered.Cancel();
        }
    }

    /// <summary>Checks in the background whether a suspect endpoint responds again.</summary>
    private async Task ProbeAsync(EndpointHealth suspect)
    {
        try
        {
            await OnceAsync(suspect.Url, _probe, NewDeadline(), _closed.Token);
        }
        catch (Exception closed) when (closed is OperationCanceledException or ObjectDisposedException)
        {
            // The client was disposed.
        }
        finally
        {
            suspect.EndProbe();
        }
    }

    // The error concerns only this node (it starts, stops, waits to join or has left), so another one is tried without a pause.
    private static bool IsAboutNode(Attempt attempt) => attempt.NothingSent || attempt.Error is { Code: KvErrorCode.NotReady };

    /// <summary>True when another endpoint would give the same response.</summary>
    private static bool IsAnswer(Attempt attempt) => attempt.Error is not { Retryable: true } && !attempt.IsUntrusted;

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
