using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Serving.Writes;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.AspNetCore;

/// <summary>Writes a key's concurrent values as <c>multipart/mixed</c> (RFC 2046), or as JSON on request.</summary>
internal static class SiblingsWriter
{
    public const string PageType = "application/vnd.akkakv.page+json";

    private const string Json = "application/json";
    private const string Multipart = "multipart/mixed";

    /// <summary>Writes the body of a 300, part by part, so that no more than one part is held at a time.</summary>
    public static Task WriteAsync(HttpContext context, EntrySnapshot entry, string etag, bool isJson, ValueSnapshot? streamed) =>
        isJson ? WriteJsonAsync(context, entry, streamed) : WriteMultipartAsync(context, entry, etag, streamed);

    /// <summary>Writes the page of a structured value, with the key's siblings.</summary>
    public static async Task WritePageAsync(HttpContext context, EntrySnapshot entry, bool withValues)
    {
        context.Response.ContentType = PageType;
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        await using Utf8JsonWriter json = Notation.WriterOf(context.Response.BodyWriter);
        json.WriteStartObject();
        PartJson.Write(json, entry.Part!);
        json.WriteStartArray("siblings");
        foreach (Sibling sibling in entry.Siblings)
        {
            BeginOne(json, sibling);
            json.WriteNumber("valueBytes", sibling.ValueBytes);
            if (withValues && sibling.ContentType != ContentTypes.Structured)
                await WriteBase64Async(context, json, "valueBase64", new[] { sibling.Value }.ToAsyncEnumerable());
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        await FlushAsync(context, json);
    }

    /// <summary>Whether the client prefers JSON to multipart; the default is multipart.</summary>
    internal static bool PrefersJson(StringValues accept)
    {
        if (accept.Count == 0 || !MediaTypeHeaderValue.TryParseList(accept, out var wanted))
            return false;
        return Quality(wanted, "application", "json") > Quality(wanted, "multipart", "mixed");
    }

    /// <summary>A boundary that occurs in no value. It depends on the ETag, so equal responses have equal bytes.</summary>
    internal static string Boundary(string etag, IReadOnlyList<Sibling> siblings)
    {
        for (var attempt = 0; ; attempt++)
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{etag}#{attempt}"));
            var boundary = "akkakv-" + Convert.ToHexStringLower(hash.AsSpan(0, 12));
            var bytes = Encoding.ASCII.GetBytes(boundary);
            if (siblings.All(sibling => sibling.Value.Span.IndexOf(bytes) < 0))
                return boundary;
        }
    }

    private static double Quality(IList<MediaTypeHeaderValue> wanted, string type, string subType)
    {
        var (rank, quality) = (0, 0.0);
        foreach (var range in wanted)
        {
            var here = range.MatchesAllTypes ? 1
                : range.Type != type ? 0
                : range.MatchesAllSubTypes ? 2
                : range.SubType == subType ? 3 : 0;
            if (here > rank)
                (rank, quality) = (here, range.Quality ?? 1);
        }

        return quality;
    }

    private static async Task WriteMultipartAsync(HttpContext context, EntrySnapshot entry, string etag, ValueSnapshot? streamed)
    {
        var boundary = Boundary(etag, entry.Siblings);
        context.Response.ContentType = $"{Multipart}; boundary={boundary}";
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        var writer = context.Response.BodyWriter;
        foreach (var sibling in entry.Siblings)
        {
            // Streamed JSON has no line break, so it cannot contain the delimiter.
            bool isStreamed = ReferenceEquals(sibling, streamed?.Sibling);
            writer.Write(Encoding.UTF8.GetBytes(PartHead(boundary, sibling, hasLength: !isStreamed)));
            await ResponseBytes.WriteAsync(writer, sibling.Value, context.RequestAborted);
            if (isStreamed)
                await streamed!.CopyToAsync(context.Response.Body, context.RequestAborted);
            writer.Write("\r\n"u8);
            await writer.FlushAsync(context.RequestAborted);
        }

        await writer.WriteAsync(Encoding.ASCII.GetBytes($"--{boundary}--\r\n"), context.RequestAborted);
    }

    private static string PartHead(string boundary, Sibling sibling, bool hasLength)
    {
        var head = new StringBuilder(256);
        head.Append("--").Append(boundary).Append("\r\n");
        head.Append("Content-Type: ").Append(sibling.ContentType ?? KvHeaders.UnnamedContentType).Append("\r\n");
        if (hasLength)
            head.Append("Content-Length: ").Append(sibling.Value.Length).Append("\r\n");
        head.Append("ETag: ").Append(EntityTags.Of(sibling.Tag)).Append("\r\n");
        head.Append(KvHeaders.Tag).Append(": ").Append(sibling.Tag).Append("\r\n");
        if (sibling.WrittenAt is { } written)
            head.Append(KvHeaders.WrittenAt).Append(": ").Append(InstantText.Format(written)).Append("\r\n");
        if (sibling.ExpiresAt is { } expiry)
            head.Append(KvHeaders.Expires).Append(": ").Append(InstantText.Format(expiry)).Append("\r\n");
        return head.Append("\r\n").ToString();
    }

    private static async Task WriteJsonAsync(HttpContext context, EntrySnapshot entry, ValueSnapshot? streamed)
    {
        context.Response.ContentType = Json;
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter);
        json.WriteStartObject();
        json.WriteString("context", entry.Context?.ToString());
        json.WriteStartArray("siblings");
        foreach (var sibling in entry.Siblings)
        {
            BeginOne(json, sibling);
            if (ReferenceEquals(sibling, streamed?.Sibling))
                await WriteBase64Async(context, json, "value", streamed.ReadJsonAsync(context.RequestAborted));
            else
                json.WriteBase64String("value", sibling.Value.Span);
            json.WriteEndObject();
            await FlushAsync(context, json);
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>Writes a sibling as a JSON object, with its value in base64.</summary>
    public static void WriteOne(Utf8JsonWriter json, Sibling sibling, string valueName)
    {
        BeginOne(json, sibling);
        json.WriteBase64String(valueName, sibling.Value.Span);
        json.WriteEndObject();
    }

    private static async Task WriteBase64Async(
        HttpContext context, Utf8JsonWriter json, string name, IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        json.WritePropertyName(name);
        await foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            json.WriteBase64StringSegment(piece.Span, isFinalSegment: false);
            await FlushAsync(context, json);
        }

        json.WriteBase64StringSegment([], isFinalSegment: true);
    }

    private static async Task FlushAsync(HttpContext context, Utf8JsonWriter json)
    {
        await json.FlushAsync(context.RequestAborted);
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    private static void BeginOne(Utf8JsonWriter json, Sibling sibling)
    {
        json.WriteStartObject();
        json.WriteString("tag", sibling.Tag);
        json.WriteString("contentType", sibling.ContentType);
        if (sibling.WrittenAt is { } written)
            json.WriteString("writtenAt", InstantText.Format(written));
        if (sibling.ExpiresAt is { } expiry)
            json.WriteString("expiresAt", InstantText.Format(expiry));
    }
}
