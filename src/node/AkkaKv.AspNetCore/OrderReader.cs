using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.AspNetCore;

/// <summary>
/// Reads the small JSON bodies of operators' requests. Unknown and repeated names are refused, because a misspelt one would change
/// the cluster in an unintended way.
/// </summary>
internal static class OrderReader
{
    private const int BytesMax = 16 << 10;

    /// <summary>Passes a valid body on, and refuses any other.</summary>
    public static async Task AnswerAsync<T>(HttpContext context, JsonTypeInfo<T> type, Func<HttpContext, T, Task> answer)
        where T : class
    {
        (T? order, ProblemDocument? problem) = await ReadAsync(context, type);
        await (problem is null ? answer(context, order!) : ProblemWriter.WriteAsync(context, problem));
    }

    /// <summary>Reads the body; an empty one is a request without any properties.</summary>
    public static async Task<(T? Order, ProblemDocument? Problem)> ReadAsync<T>(
        HttpContext context, JsonTypeInfo<T> type, int bytesMax = BytesMax)
        where T : class
    {
        (ReadOnlyMemory<byte> bytes, ProblemDocument? problem) = await ReadBytesAsync(context, bytesMax);
        return problem is null ? Parse(bytes, type) : (null, problem);
    }

    /// <summary>Parses a body that was read.</summary>
    public static (T? Order, ProblemDocument? Problem) Parse<T>(ReadOnlyMemory<byte> bytes, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(bytes.IsEmpty ? "{}"u8 : bytes.Span, type) is { } order
                ? (order, null)
                : (null, Problems.OrderMalformed("it is null"));
        }
        catch (JsonException malformed)
        {
            return (null, Problems.OrderMalformed(BatchBody.ReasonOf(malformed)));
        }
    }

    public static async Task<(ReadOnlyMemory<byte> Bytes, ProblemDocument? Problem)> ReadBytesAsync(
        HttpContext context, int bytesMax = BytesMax)
    {
        var bytes = new byte[bytesMax + 1];
        int count;
        try
        {
            count = await context.Request.Body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, context.RequestAborted);
        }
        catch (IOException unreadable)
        {
            return (default, RequestBodies.ProblemOf(unreadable, context));
        }

        return (bytes.AsMemory(0, count), count > bytesMax ? Problems.OrderMalformed($"it has more than {bytesMax} bytes") : null);
    }
}
