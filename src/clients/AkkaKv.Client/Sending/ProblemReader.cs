using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Sending;

/// <summary>
/// Reads a failed response: problem details (RFC 9457) whose type is <c>urn:akkakv:problem:&lt;slug&gt;</c>. Without them
/// (a proxy, another server) the status decides, and a write is indeterminate unless the status excludes an effect.
/// </summary>
internal static class ProblemReader
{
    private const string TypePrefix = "urn:akkakv:problem:";

    public static KvError Read(Received received, bool isRead)
    {
        if (received.Body.Length > 0 && received.HasMediaType("application/") && TryParse(received.Body, received, isRead) is { } error)
            return error;

        // The response to a HEAD has no body.
        if (received.Header(KvHeaders.Problem) is { } header && new byte[header.Length] is var json
            && Convert.TryFromBase64String(header, json, out int length)
            && TryParse(json.AsMemory(0, length), received, isRead) is { } sent)
            return sent;
        return ClientErrors.OfStatus(received.Endpoint, received.Status, isRead);
    }

    /// <summary>Reads the problem of one key in the response to a batch.</summary>
    /// <exception cref="JsonException">It is not a problem of AkkaKv.</exception>
    public static KvError Read(JsonElement problem, Received received, bool isRead) =>
        problem.Text("type") is { } type && type.StartsWith(TypePrefix, StringComparison.Ordinal)
            ? Parse(problem, type[TypePrefix.Length..], received, isRead)
            : throw new JsonException("the error of a key has no known type");

    private static KvError? TryParse(ReadOnlyMemory<byte> json, Received received, bool isRead)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return Read(document.RootElement, received, isRead);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // Text that is not UTF-8 is an InvalidOperationException.
            return null;
        }
    }

    private static KvError Parse(JsonElement root, string slug, Received received, bool isRead)
    {
        var fallback = ClientErrors.OfStatus(received.Endpoint, received.Status, isRead);
        KvOutcome outcome = EnumText.TryParse(root.Text("outcome"), out KvOutcome stated) ? stated : fallback.Outcome;
        return new KvError(
            EnumText.TryParse(slug, out KvErrorCode code) ? code : fallback.Code,
            root.Text("detail") ?? root.Text("title") ?? fallback.Detail,
            isRead ? KvOutcome.NotAttempted : outcome,
            root.Flag("retryable", absent: fallback.Retryable),
            Count(root, "needed"),
            Count(root, "got"),
            Nodes(root)) { CauseName = root.Text("cause") };
    }

    private static int? Count(JsonElement root, string name) =>
        root.Find(name, JsonValueKind.Number) is { } value && value.TryGetInt32(out int number) ? number : null;

    private static IReadOnlyList<string>? Nodes(JsonElement root) => root.Find("nodes", JsonValueKind.Array) is { } nodes
        ? [.. nodes.EnumerateArray().Where(node => node.ValueKind == JsonValueKind.String).Select(node => node.GetString()!)]
        : null;
}
