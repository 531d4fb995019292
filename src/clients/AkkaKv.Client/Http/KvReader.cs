using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads the successful responses of <c>/kv</c>, <c>/batch</c> and <c>/keys</c>.</summary>
internal static class KvReader
{
    public static EntrySnapshot Get(Received received) => received.Status switch
    {
        HttpStatusCode.OK => new EntrySnapshot([Single(received)], Context(received), Quorum(received)),
        HttpStatusCode.MultipleChoices => new EntrySnapshot(received.ReadJson(Siblings), Context(received), Quorum(received)),
        _ => new EntrySnapshot([], Context(received), Quorum(received)),
    };

    public static EntrySnapshot Page(Received received)
    {
        if (received.Status == HttpStatusCode.NotFound)
            return Get(received) with { Part = ValuePart.Absent };
        using JsonDocument page = Notation.Parse(received.Body);
        Sibling[] siblings = [.. page.RootElement.GetProperty("siblings").EnumerateArray().Select(static each =>
            each.TryGetProperty("valueBase64", out JsonElement value)
                ? SiblingOf(each, value.GetBytesFromBase64())
                : SiblingOf(each, []) with { OmittedBytes = each.GetProperty("valueBytes").GetInt32() })];
        return new EntrySnapshot(siblings, Context(received), Quorum(received)) { Part = PartJson.Read(page.RootElement) };
    }

    /// <summary>Reads the response to a batch.</summary>
    public static KvResult<T>[] Results<T>(Received received, int count, bool isRead, Func<JsonElement, T> read)
        where T : class
    {
        using var document = JsonDocument.Parse(received.Body);
        if (document.RootElement.GetArrayLength() != count)
            throw new JsonException($"it has {document.RootElement.GetArrayLength()} results for {count} keys");
        return [.. document.RootElement.EnumerateArray().Select(result => result.TryGetProperty("error"u8, out JsonElement problem)
            ? KvResult<T>.Failure(ProblemReader.Read(problem, received, isRead))
            : KvResult<T>.Success(read(result)))];
    }

    /// <summary>Gives a single value without a content type the one that its own response would have.</summary>
    public static EntrySnapshot WithHttpType(EntrySnapshot entry) => entry.Siblings is [{ ContentType: null } only]
        ? entry with { Siblings = [only with { ContentType = KvHeaders.UnnamedContentType }] }
        : entry;

    public static WriteReceipt Put(Received received) =>
        new(Tag(received), Context(received), SiblingCount(received) ?? 1, Quorum(received))
        {
            Results = received.Body.IsEmpty ? default : received.Body,
        };

    public static EntrySummary Head(Received received)
    {
        bool found = received.Status != HttpStatusCode.NotFound;
        return new EntrySummary(found, SiblingCount(received) ?? (found ? 1 : 0), Context(received), Quorum(received));
    }

    /// <summary>Reads one result of a batch.</summary>
    public static EntrySnapshot Get(JsonElement result) => new(
        [.. result.GetProperty("siblings").EnumerateArray()
            .Select(static each => SiblingOf(each, each.GetProperty("valueBase64").GetBytesFromBase64()))],
        Context(result),
        Quorum(result));

    /// <summary>Reads one result of a batch.</summary>
    public static WriteReceipt Put(JsonElement result) =>
        new(result.Text("tag"), Context(result), result.GetProperty("siblingCount").GetInt32(), Quorum(result))
        {
            Results = result.TryGetProperty("results"u8, out JsonElement results) ? JsonMarshal.GetRawUtf8Value(results).ToArray() : null,
        };

    public static KeyList Keys(JsonElement root, string bucket)
    {
        EntryKey[] keys = [.. root.GetProperty("keys").EnumerateArray().Select(each => each.Text("key") is { } name
            ? EntryKey.FromText(bucket, name)
            : new EntryKey(bucket, each.GetProperty("keyBase64").GetBytesFromBase64()))];
        return PageOf(keys, root);
    }

    /// <summary>The keys with the cursor of a response.</summary>
    public static KeyList PageOf(EntryKey[] keys, JsonElement body) => body.TryGetProperty("nextCursor", out JsonElement next)
        ? ListCursor.PageOf(keys, next.GetString()) ?? throw new JsonException("bad cursor")
        : new KeyList(keys, null);

    /// <summary>Reads <c>n=3 w=2 got=2 overlapping=true</c>; unknown names are ignored.</summary>
    public static QuorumReport? ParseQuorum(string? header, string? coordinator)
    {
        if (header is null)
            return null;
        int n = 0, needed = 0, got = 0;
        bool overlapping = false;
        for (ReadOnlySpan<char> rest = header; !rest.IsEmpty;)
        {
            int end = rest.IndexOfAny(' ', ',', ';');
            ReadOnlySpan<char> word = end < 0 ? rest : rest[..end];
            rest = end < 0 ? [] : rest[(end + 1)..];
            int at = word.IndexOf('=');
            ReadOnlySpan<char> name = at < 0 ? word : word[..at];
            ReadOnlySpan<char> value = at < 0 ? [] : word[(at + 1)..];
            _ = int.TryParse(value, CultureInfo.InvariantCulture, out int number);
            switch (name)
            {
                case "n": n = number; break;
                case "r" or "w": needed = number; break;
                case "got": got = number; break;
                case "overlapping": overlapping = value is "true"; break;
            }
        }
        return new QuorumReport(n, needed, got, overlapping, coordinator ?? "");
    }

    private static Sibling Single(Received received) => new(
        Tag(received) ?? "",
        received.Body,
        received.ContentType,
        Moment(received.Header(KvHeaders.WrittenAt)),
        Moment(received.Header(KvHeaders.Expires)));

    private static Sibling[] Siblings(JsonElement root) => [.. root.GetProperty("siblings").EnumerateArray()
        .Select(static each => SiblingOf(each, each.GetProperty("value").GetBytesFromBase64()))];

    public static Sibling SiblingOf(JsonElement sibling, byte[] value) => new(
        sibling.GetProperty("tag").GetString() ?? "",
        value,
        sibling.Text("contentType"),
        sibling.Moment("writtenAt"),
        sibling.Moment("expiresAt"));

    private static CausalContext? Context(JsonElement result) =>
        CausalContext.TryParse(result.Text("context"), out var context) ? context : null;

    private static QuorumReport? Quorum(JsonElement result) => ParseQuorum(result.Text("quorum"), result.Text("coordinator"));

    private static DateTimeOffset? Moment(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment) ? moment : null;

    private static string? Tag(Received received)
    {
        string? tag = received.Header("ETag");
        if (tag is null)
            return null;
        return (tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag).Trim('"');
    }

    private static CausalContext? Context(Received received) =>
        CausalContext.TryParse(received.Header(KvHeaders.Context), out var context) ? context : null;

    private static int? SiblingCount(Received received) =>
        int.TryParse(received.Header(KvHeaders.Siblings), CultureInfo.InvariantCulture, out int count) ? count : null;

    private static QuorumReport? Quorum(Received received) =>
        ParseQuorum(received.Header(KvHeaders.Quorum), received.Header(KvHeaders.Coordinator));
}
