using System.Text.Encodings.Web;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>Writes the results of a batch as a JSON array, in the order of the request.</summary>
internal static class BatchWriter
{
    private const int PieceBytes = 64 << 10;

    // The body is never part of HTML.
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Task WriteAsync(HttpContext context, IReadOnlyList<KvResult<EntrySnapshot>> reads) => WriteAsync(context, reads, Write);

    public static Task WriteAsync(HttpContext context, IReadOnlyList<KvResult<WriteReceipt>> writes) => WriteAsync(context, writes, Write);

    /// <summary>The problem of one key of a batch.</summary>
    public static ProblemDocument ProblemOf(KvError error) => Problems.Of(
        error.Code is KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge
            ? RequestErrors.TooLargeForBatch(error.ObjectBytes, ResponseBudget.SmallBytes)
            : error);

    private static async Task WriteAsync<T>(HttpContext context, IReadOnlyList<KvResult<T>> results, Action<Utf8JsonWriter, T> write)
        where T : class
    {
        context.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter, Plain);
        json.WriteStartArray();
        long sent = 0;
        foreach (KvResult<T> result in results)
        {
            json.WriteStartObject();
            if (result.TryGetValue(out T? value, out KvError? error))
                write(json, value);
            else
                Write(json, error);
            json.WriteEndObject();
            if (json.BytesCommitted + json.BytesPending - sent < PieceBytes)
                continue;
            await json.FlushAsync(context.RequestAborted);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            sent = json.BytesCommitted;

            // The results have arrived on an event loop, where other requests would wait for a large response.
            await Task.Yield();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, EntrySnapshot entry)
    {
        json.WriteStartArray("siblings");
        foreach (Sibling sibling in entry.Siblings)
            SiblingsWriter.WriteOne(json, sibling, "valueBase64");
        json.WriteEndArray();
        Write(json, entry.Context, entry.Quorum, QuorumText.OfRead);
    }

    private static void Write(Utf8JsonWriter json, WriteReceipt receipt)
    {
        json.WriteString("tag", receipt.Tag);
        json.WriteNumber("siblingCount", receipt.Siblings);
        if (!receipt.Results.IsEmpty)
        {
            json.WritePropertyName("results");
            json.WriteRawValue(receipt.Results.Span, skipInputValidation: true);
        }

        Write(json, receipt.Context, receipt.Quorum, QuorumText.OfWrite);
    }

    private static void Write(Utf8JsonWriter json, CausalContext? context, QuorumReport? quorum, Func<QuorumReport, string> format)
    {
        if (context is not null)
            json.WriteString("context", context.ToString());
        if (quorum is null)
            return;
        json.WriteString("quorum", format(quorum));
        json.WriteString("coordinator", quorum.Coordinator);
    }

    private static void Write(Utf8JsonWriter json, KvError error)
    {
        json.WritePropertyName("error");
        JsonSerializer.Serialize(json, ProblemOf(error), PlainJson.Bodies.ProblemDocument);
    }
}
