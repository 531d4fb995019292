using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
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
    private readonly HttpClient _http;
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
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            MaxConnectionsPerServer = options.ConnectionsPerEndpointMax,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(60),
            ConnectCallback = (context, cancellation) => ConnectAsync(context.DnsEndPoint, options.ConnectTimeout, cancellation),
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    public async Task<Attempt> SendAsync(Uri endpoint, CallShape shape, TimeSpan limit, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(limit, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timer.Token);
        using var request = Build(endpoint, shape);
        try
        {
            using var message = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, linked.Token);
            _answered(endpoint);
            await message.Content.LoadIntoBufferAsync(_responseBytesMax, linked.Token);
            byte[] body = await message.Content.ReadAsByteArrayAsync(linked.Token);
            var received = new Received(endpoint, message.StatusCode, message, body);
            bool ends = message.Headers.ConnectionClose == true;
            return new Attempt(received, ErrorOf(received, shape), RetryAfter: RetryAfter(message), EndsConnection: ends);
        }
        catch (HttpRequestException failure) when (IsConnectFailure(failure))
        {
            string why = (failure.InnerException ?? failure).Message;
            return new Attempt(null, ClientErrors.NoConnection(endpoint, why), NothingSent: true);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException)
        {
            // The handler does not wrap the SocketException of a connection that is reset as soon as it was accepted.
            return new Attempt(null, ClientErrors.ConnectionClosed(endpoint, failure.Message, shape.IsRead));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new Attempt(null, ClientErrors.Timeout(endpoint, limit, shape.IsRead));
        }
    }

    public void Dispose() => _http.Dispose();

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

    private static HttpRequestMessage Build(Uri endpoint, CallShape shape)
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
            request.Content = new ReadOnlyMemoryContent(body);
            if (shape.ContentType is { } type)
                request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }
        if (shape.Context is { } context)
            request.Headers.TryAddWithoutValidation(HeaderNames.Context, context);
        if (shape.Accept is { } accept)
            request.Headers.TryAddWithoutValidation("Accept", accept);
        return request;
    }

    private TimeSpan? RetryAfter(HttpResponseMessage message) => message.Headers.RetryAfter switch
    {
        { Delta: { } delta } => delta,
        { Date: { } date } => date - _time.GetUtcNow(),
        _ => null,
    };

    private async ValueTask<Stream> ConnectAsync(DnsEndPoint target, TimeSpan limit, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(limit, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timer.Token);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(target, linked.Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception failure)
        {
            socket.Dispose();
            if (failure is OperationCanceledException && !cancellation.IsCancellationRequested)
                throw new TimeoutException($"no connection within {limit.TotalSeconds:0.###} s", failure);
            throw;
        }
    }
}
