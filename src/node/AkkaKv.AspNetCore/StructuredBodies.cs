using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.AspNetCore;

/// <summary>The requests that write structured values: a POST or PATCH of operations, and a PUT with <c>merge=json</c>.</summary>
internal static class StructuredBodies
{
    private const string MergePatch = "application/merge-patch+json";

    public static bool IsUpdate(string method) => HttpMethods.IsPost(method) || HttpMethods.IsPatch(method);

    /// <summary>Checks the content type, before the body is read.</summary>
    public static ProblemDocument? ProblemOf(HttpRequest request, in KvQuery query)
    {
        // A browser lets any page post a form or plain text to any server, but not JSON.
        bool isUpdate = IsUpdate(request.Method);
        if ((isUpdate || query.MergesJson) && !request.HasJsonContentType())
            return Problems.InvalidHeader("Content-Type", request.ContentType ?? "", "application/json (curl --json)");

        // Proxies may repeat a PUT.
        return !isUpdate && Is(request, ContentTypes.Update)
            ? Problems.InvalidHeader("Content-Type", ContentTypes.Update, "that of a value; send an update with POST")
            : null;
    }

    /// <summary>Gives a write the content type by which the store recognizes it.</summary>
    public static KvResult<PutRequest> Adapt(HttpRequest request, in KvQuery query, PutRequest put)
    {
        if (!IsUpdate(request.Method))
            return query.MergesJson || Is(request, ContentTypes.Structured) ? put with { ContentType = ContentTypes.Structured } : put;
        try
        {
            return put with { ContentType = ContentTypes.Update, Value = Is(request, MergePatch) ? UpdateOf(put.Value) : put.Value };
        }
        catch (Exception malformed) when (malformed is JsonException or ArgumentException)
        {
            return UpdateErrors.Json(malformed);
        }
    }

    // The writer checks that the patch is one JSON value, so it cannot add operations.
    private static ReadOnlyMemory<byte> UpdateOf(ReadOnlyMemory<byte> patch) => Notation.Write(json =>
    {
        json.WriteStartArray();
        json.WriteStartObject();
        json.WriteString("op", "merge");
        json.WriteString("path", "");
        json.WritePropertyName("value");
        json.WriteRawValue(patch.Span);
        json.WriteEndObject();
        json.WriteEndArray();
    });

    private static bool Is(HttpRequest request, string mediaType)
    {
        ReadOnlySpan<char> given = request.ContentType;
        return (given.IndexOf(';') is >= 0 and var end ? given[..end] : given).Trim().Equals(mediaType, StringComparison.OrdinalIgnoreCase);
    }
}
