using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Converts an attempt to a result. An invalid response becomes an error.</summary>
internal static class AnswerReader
{
    public static KvResult<T> Read<T>(Attempt attempt, JsonTypeInfo<T> type, bool isRead) where T : class =>
        Read(attempt, received => JsonSerializer.Deserialize(received.Body.Span, type) ?? throw new JsonException("it is null"), isRead);

    /// <summary>For a body of JSON. The result must not refer to the element.</summary>
    public static KvResult<T> ReadJson<T>(Attempt attempt, Func<JsonElement, T> read, bool isRead = true)
        where T : class => Read(attempt, received => received.ReadJson(read), isRead);

    public static KvResult<T> Read<T>(Attempt attempt, Func<Received, T> read, bool isRead = true)
        where T : class
    {
        if (attempt.Error is { } error)
            return error;
        try
        {
            return KvResult<T>.Success(read(attempt.Received!));
        }
        catch (Exception failure) when (failure is JsonException or FormatException or OverflowException or ArgumentException
            or KeyNotFoundException or InvalidOperationException)
        {
            return ClientErrors.NoAkkaKvAnswer(attempt.Received!.Endpoint, failure.Message, isRead);
        }
    }
}
