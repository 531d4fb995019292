using System.Net;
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
internal sealed class HttpExchange(AkkaKvClientOptions options, TimeProvider time)
{
    // The server has not processed the request (RFC 9113, sections 7 and 8.7).
    private const long RefusedStream = 0x7;
    private const long Http11Required = 0xd;

    private readonly bool _listsOnlyTls = options.Endpoints.All(static listed => listed.Scheme == Uri.UriSchemeHttps);

    /// <summary>Reports any cancellation as a timeout. The caller knows whether it was one.</summary>
    public async Task<Attempt> SendAsync(RentedPool rented, NodeEndpoint endpoint, CallShape shape, TimeSpan limit, CancellationToken ended)
    {
        if ((rented.Authorization is not null || shape.HasSecret) && RefusalOfSecrets(endpoint) is { } refusal)
            return refusal;
        using var request = Build(endpoint, shape, rented.Authorization);
        try
        {
            using var message = await rented.Pool.Http.SendAsync(request, ended).ConfigureAwait(false);

            // The rest of a large response may take long.
            endpoint.Health.Answer();
            ReadOnlyMemory<byte> body = shape.Method == HttpMethod.Head || message.StatusCode == HttpStatusCode.NoContent
                ? default
                : await ResponseBody.ReadAsync(message.Content, options.ResponseBytesMax, shape.ResponseBuffer, ended)
                    .ConfigureAwait(false);
            var received = new Received(endpoint.Url, message.StatusCode, message, body);

            // A healthy node also closes a connection on which it has left a body unread.
            bool ends = message.Headers.ConnectionClose == true
                && message.StatusCode is not (HttpStatusCode.RequestTimeout or HttpStatusCode.RequestEntityTooLarge);
            return new Attempt(received, ErrorOf(received, shape), RetryAfter: RetryAfter(message), EndsConnection: ends);
        }
        catch (HttpRequestException failure) when (failure.GetBaseException() is HttpProtocolException { ErrorCode: RefusedStream })
        {
            endpoint.Health.Answer();
            return new Attempt(null, NodeErrors.AtLimit("HTTP/2 streams (Limits:RequestBytesInFlightMax)"));
        }
        catch (HttpRequestException failure) when (IsConnectFailure(failure))
        {
            KvError error = failure is { InnerException: AuthenticationException, HttpRequestError: HttpRequestError.SecureConnectionError }
                ? ClientErrors.TlsFailed(endpoint.Url, failure.GetBaseException().Message)
                : ClientErrors.NoConnection(endpoint.Url, (failure.InnerException ?? failure).Message);
            return new Attempt(null, error, NothingSent: true);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            // The handler does not wrap the SocketException of a connection that is reset as soon as it was accepted.
            bool isLate = ended.IsCancellationRequested;
            string reason = isLate ? "timed out" : failure.Message;
            if (request.Content is RequestBody body && body.TryWithhold(request.Version))
                return new Attempt(null, ClientErrors.NoConnection(endpoint.Url, reason), NothingSent: true);
            return new Attempt(null, isLate
                ? ClientErrors.Timeout(endpoint.Url, limit, shape.IsRead)
                : ClientErrors.ConnectionClosed(endpoint.Url, reason, shape.IsRead));
        }
    }

    // The options have checked their endpoints, but not the URLs that members report. Without TLS, any program may have such a port.
    private Attempt? RefusalOfSecrets(NodeEndpoint endpoint)
    {
        bool needsTls = endpoint.IsDiscovered || _listsOnlyTls;
        if (needsTls && endpoint.Url.Scheme != Uri.UriSchemeHttps && !options.Security.AllowPlaintextCredentials)
            return new Attempt(null, ClientErrors.NoConnection(endpoint.Url, "an unlisted member needs TLS to log in"), NothingSent: true);
        return options.Security.PlaintextRefusalOf(endpoint.Url) is { } refusal
            ? new Attempt(null, new KvError(KvErrorCode.Unauthenticated, refusal))
            : null;
    }

    private static KvError? ErrorOf(Received received, CallShape shape)
    {
        if (!shape.Accepted.Contains(received.Status))
            return ProblemReader.Read(received, shape.IsRead);
        if (shape.RequiredHeader is not { } name || received.Message.Headers.NonValidated.Contains(name))
            return null;
        string reason = $"status {(int)received.Status} without the header {name}";
        return ClientErrors.NoAkkaKvAnswer(received.Endpoint, reason, shape.IsRead) with { Retryable = shape.IsRead };
    }

    private static bool IsConnectFailure(HttpRequestException failure) =>
        failure.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
            or HttpRequestError.SecureConnectionError or HttpRequestError.VersionNegotiationError
        || failure.GetBaseException() is HttpProtocolException { ErrorCode: Http11Required };

    private static HttpRequestMessage Build(NodeEndpoint endpoint, CallShape shape, string? authorization)
    {
        // Uri would decode %2E and then remove dot segments, which changes the key "..".
        string target = endpoint.Root + shape.PathAndQuery;
        var uri = new Uri(target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(shape.Method, uri)
        {
            Version = endpoint.Http2.IsProven ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (shape.Body is { } body)
        {
            request.Content = new RequestBody(body);
            if (shape.ContentType is { } type)
                request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }
        if (shape.Order != WriteOrder.Concurrent)
            request.Headers.TryAddWithoutValidation(OrderHeader.Name, EnumText.Of(shape.Order));
        if (shape.Context is { } context)
            request.Headers.TryAddWithoutValidation(KvHeaders.Context, context);
        if (shape.ExpiresAt is { } expiry)
            request.Headers.TryAddWithoutValidation(KvHeaders.Expires, $"{expiry:O}");
        if (shape.WrittenAt is { } written)
            request.Headers.TryAddWithoutValidation(KvHeaders.OriginalTime, $"{written:O}");
        if (shape.Accept is { } accept)
            request.Headers.TryAddWithoutValidation("Accept", accept);
        if (shape.RefusesStream)
            request.Headers.TryAddWithoutValidation(KvHeaders.Stream, "false");
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        return request;
    }

    private TimeSpan? RetryAfter(HttpResponseMessage message) => message.Headers.RetryAfter switch
    {
        { Delta: { } delta } => delta,
        { Date: { } date } => date - time.GetUtcNow(),
        _ => null,
    };
}
