using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using AkkaKv.Api;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>
/// One request to one endpoint. Distinguishes "no connection, so nothing was sent" from "sent without a response": a write may
/// be sent to another endpoint only after the first.
/// </summary>
/// <remarks>
/// A delete has an empty body on purpose. <see cref="SocketsHttpHandler"/> silently repeats a request without
/// a body if a pooled connection is closed. With a body it reports the failure, so that this client decides about the retry.
/// </remarks>
internal sealed class HttpExchange : IDisposable
{
    private readonly ConnectionSource _connections;
    private readonly ClientSecurityOptions _security;
    private readonly TimeProvider _time;
    private readonly Action<Uri> _answered;
    private readonly long _responseBytesMax;

    /// <param name="options">Limits.</param>
    /// <param name="time">The clock of the limits.</param>
    /// <param name="answered">Called when an endpoint begins to respond; the rest of a large response may take long.</param>
    public HttpExchange(AkkaKvClientOptions options, TimeProvider time, Action<Uri> answered)
    {
        _time = time;
        _answered = answered;
        _responseBytesMax = options.ResponseBytesMax;
        _security = options.Security;
        _connections = new ConnectionSource(options, time);
    }

    public async Task<Attempt> SendAsync(Uri endpoint, CallShape shape, TimeSpan limit, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(limit, _time);
        using RentedPool used = _connections.Rent(reloads: false);
        Attempt attempt = await ExchangeAsync(used, endpoint, shape, limit, timer.Token, cancellation);
        if (!attempt.IsUntrusted && attempt.Error is not { Code: KvErrorCode.Unauthenticated, Outcome: KvOutcome.NotAttempted })
            return attempt;

        // The credentials or the authorities may have been replaced since the request began.
        using RentedPool present = _connections.Rent(reloads: true);
        return present == used ? attempt : await ExchangeAsync(present, endpoint, shape, limit, timer.Token, cancellation);
    }

    public void Use(Credentials? credentials) => _connections.Use(credentials);

    public void Dispose() => _connections.Dispose();

    private async Task<Attempt> ExchangeAsync(
        RentedPool rented, Uri endpoint, CallShape shape, TimeSpan limit, CancellationToken timeout, CancellationToken cancellation)
    {
        // The options have checked their endpoints, but not the URLs that members report.
        if ((rented.Authorization is not null || shape.HasSecret) && _security.PlaintextRefusalOf(endpoint) is { } refusal)
            return new Attempt(null, new KvError(KvErrorCode.Unauthenticated, refusal));
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout);
        using var request = Build(endpoint, shape, rented.Authorization);
        try
        {
            using var message = await rented.Pool.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, linked.Token);
            _answered(endpoint);
            await message.Content.LoadIntoBufferAsync(_responseBytesMax, linked.Token);
            byte[] body = await message.Content.ReadAsByteArrayAsync(linked.Token);
            var received = new Received(endpoint, message.StatusCode, message, body);
            bool ends = message.Headers.ConnectionClose == true;
            return new Attempt(received, ErrorOf(received, shape), RetryAfter: RetryAfter(message), EndsConnection: ends);
        }
        catch (HttpRequestException failure) when (IsConnectFailure(failure))
        {
            KvError error = failure.InnerException is AuthenticationException
                ? ClientErrors.TlsFailed(endpoint, failure.GetBaseException().Message)
                : ClientErrors.NoConnection(endpoint, (failure.InnerException ?? failure).Message);
            return new Attempt(null, error, NothingSent: true);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException)
        {
            // The handler does not wrap the SocketException of a connection that is reset as soon as it was accepted.
            return new Attempt(null, ClientErrors.ConnectionClosed(endpoint, failure.Message, shape.IsRead));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            if (endpoint.Scheme == Uri.UriSchemeHttps && request.Content is RequestBody { HasStarted: false })
                return new Attempt(null, ClientErrors.NoConnection(endpoint, "timed out waiting for a TLS connection"), NothingSent: true);
            return new Attempt(null, ClientErrors.Timeout(endpoint, limit, shape.IsRead));
        }
    }

    private static KvError? ErrorOf(Received received, CallShape shape)
    {
        if (!shape.Accepted.Contains(received.Status))
            return ProblemReader.Read(received, shape.IsRead);
        if (shape.RequiredHeader is not { } name || received.Message.Headers.Contains(name))
            return null;
        string reason = $"status {(int)received.Status} without the header {name}";
        return ClientErrors.NoAkkaKvAnswer(received.Endpoint, reason, shape.IsRead) with { Retryable = shape.IsRead };
    }

    private static bool IsConnectFailure(HttpRequestException failure) =>
        failure.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
            or HttpRequestError.SecureConnectionError;

    private static HttpRequestMessage Build(Uri endpoint, CallShape shape, string? authorization)
    {
        // Uri would decode %2E and then remove dot segments, which changes the key "..". A program that serves the node may
        // use a prefix.
        string target = endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/') + shape.PathAndQuery;
        var uri = new Uri(target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(shape.Method, uri)
        {
            Version = HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (shape.Body is { } body)
        {
            request.Content = new RequestBody(body);
            if (shape.ContentType is { } type)
                request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }
        if (shape.Context is { } context)
            request.Headers.TryAddWithoutValidation(HeaderNames.Context, context);
        if (shape.Accept is { } accept)
            request.Headers.TryAddWithoutValidation("Accept", accept);
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        return request;
    }

    private TimeSpan? RetryAfter(HttpResponseMessage message) => message.Headers.RetryAfter switch
    {
        { Delta: { } delta } => delta,
        { Date: { } date } => date - _time.GetUtcNow(),
        _ => null,
    };
}
