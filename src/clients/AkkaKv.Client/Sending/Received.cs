using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;

namespace AkkaKv.Client.Sending;

/// <summary>One complete HTTP response.</summary>
internal sealed record Received(Uri Endpoint, HttpStatusCode Status, HttpResponseMessage Message, ReadOnlyMemory<byte> Body)
{
    public string? ContentType => TextOf(Message.Content.Headers, "Content-Type");

    public string? Header(string name) => TextOf(Message.Headers, name) ?? TextOf(Message.Content.Headers, name);

    public bool HasMediaType(string mediaType) => ContentType is { } type && type.StartsWith(mediaType, StringComparison.OrdinalIgnoreCase);

    public T ReadJson<T>(Func<JsonElement, T> read)
    {
        using var document = JsonDocument.Parse(Body);
        return read(document.RootElement);
    }

    private static string? TextOf(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;
}
