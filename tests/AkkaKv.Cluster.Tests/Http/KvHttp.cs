using System.Globalization;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace AkkaKv.Cluster.Tests.Http;

/// <summary>Plain HTTP to one node, so tests see what any client would see.</summary>
internal sealed class KvHttp(HttpClient client, Uri node)
{
    private const int LargeBytes = 64 << 10;

    public const string ContextHeader = "X-AkkaKv-Context";

    public static HttpClient NewClient(Action<SocketsHttpHandler>? configure = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(5) };
        configure?.Invoke(handler);
        return new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(30) };
    }

    public static string PathOf(string bucket, string key, string query = "") => $"/kv/{bucket}/{Uri.EscapeDataString(key)}{query}";

    public Task<KvAnswer> GetAsync(string target, string? accept = "application/json") =>
        SendAsync(HttpMethod.Get, target, null, null, accept);

    /// <summary>
    /// Sends a request to a node that may be down; null when it refuses the connection or does not respond.
    /// </summary>
    public async Task<KvAnswer?> TryGetAsync(string target)
    {
        try
        {
            return await GetAsync(target);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException { InnerException: TimeoutException })
        {
            return null;
        }
    }

    public Task<KvAnswer> PutAsync(string target, string value, string? context = null) =>
        PutAsync(target, Encoding.UTF8.GetBytes(value), "text/plain", context);

    public Task<KvAnswer> PutAsync(string target, byte[] value, string contentType, string? context)
    {
        var content = new ByteArrayContent(value);
        content.Headers.ContentType = MediaTypeHeaderValue.Parse(contentType);
        return SendAsync(HttpMethod.Put, target, content, context, null);
    }

    public Task<KvAnswer> PutIfAbsentAsync(string target, string value) =>
        SendAsync(HttpMethod.Put, target, new StringContent(value), null, null, ifNoneMatch: "*");

    public Task<KvAnswer> PostAsync(string target) => SendAsync(HttpMethod.Post, target, null, null, null);

    public Task<KvAnswer> DeleteAsync(string target, string? context) => SendAsync(HttpMethod.Delete, target, null, context, null);

    private async Task<KvAnswer> SendAsync(
        HttpMethod method, string target, HttpContent? content, string? context, string? accept, string? ifNoneMatch = null)
    {
        // The target is sent unchanged: a key is the escaped text, which a library must not normalize.
        var url = new Uri(node.GetLeftPart(UriPartial.Path).TrimEnd('/') + target,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        // A request without a body would be repeated on a new connection when a node ends the old one. If the new connection is refused, a
        // delete that was carried out looks as if it had never been sent.
        if (content is null && method != HttpMethod.Get)
            content = new ByteArrayContent([]);
        using var request = new HttpRequestMessage(method, url) { Content = content };

        // A node refuses a large value before it has read it, and closes the connection. A client that is still sending then would lose the
        // response.
        request.Headers.ExpectContinue = content?.Headers.ContentLength > LargeBytes;
        if (context is not null)
            request.Headers.TryAddWithoutValidation(ContextHeader, context);
        if (ifNoneMatch is not null)
            request.Headers.TryAddWithoutValidation("If-None-Match", ifNoneMatch);
        if (accept is not null)
            request.Headers.TryAddWithoutValidation("Accept", accept);
        using var response = await SendAsync(request);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        return new KvAnswer(
            (int)response.StatusCode,
            body,
            response.Content.Headers.ContentType?.ToString(),
            Header(response, ContextHeader),
            int.Parse(Header(response, "X-AkkaKv-Siblings") ?? "0", CultureInfo.InvariantCulture),
            Header(response, "X-AkkaKv-Quorum"));
    }

    // The handler does not wrap the error of a connection that is reset as soon as it was accepted.
    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request)
    {
        try
        {
            return await client.SendAsync(request);
        }
        catch (SocketException reset)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, reset.Message, reset);
        }
    }

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(',', values) : null;
}

/// <summary>A response as received.</summary>
internal sealed record KvAnswer(int Status, byte[] Body, string? ContentType, string? Context, int Siblings, string? Quorum)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonElement Json => JsonElement.Parse(Body);

    /// <summary>The live values of a read: none, one or several.</summary>
    public IReadOnlyList<byte[]> Values => Status switch
    {
        200 => [Body],
        300 => [.. Json.GetProperty("siblings").EnumerateArray()
            .Select(sibling => sibling.GetProperty("value").GetBytesFromBase64())],
        404 => [],
        _ => throw new InvalidOperationException($"A read must return 200, 300 or 404; found {this}."),
    };

    public IReadOnlyList<string> Texts => [.. Values.Select(Encoding.UTF8.GetString).Order(StringComparer.Ordinal)];

    /// <summary>The problem type without the common prefix.</summary>
    public string Problem
    {
        get
        {
            ContentType.ShouldNotBeNull(ToString());
            ContentType.ShouldStartWith("application/problem+json", Case.Sensitive, ToString());
            return Json.GetProperty("type").GetString()!.Split(':')[^1];
        }
    }

    public string Outcome => Json.GetProperty("outcome").GetString()!;

    public string Detail => Json.GetProperty("detail").GetString()!;

    public override string ToString() => $"{Status} {ContentType} {Text}";
}
