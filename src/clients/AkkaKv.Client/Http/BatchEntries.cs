using System.Buffers;
using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Http;

/// <summary>Writes the JSON object of one key of a batch.</summary>
internal static class BatchEntries
{
    // A thread keeps no larger buffer.
    private const int KeptBytesMax = 64 << 10;

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Bytes, Utf8JsonWriter Json)? _writer;

    public static byte[] Of(EntryKey key, CausalContext? context) => End(Begin(key, context));

    /// <summary>The JSON array of at least one entry.</summary>
    public static byte[] BodyOf(List<byte[]> entries)
    {
        (byte[] body, int at) = (new byte[1 + entries.Sum(static entry => entry.Length + 1)], 0);
        foreach (byte[] entry in entries)
        {
            body[at] = (byte)(at == 0 ? '[' : ',');
            entry.CopyTo(body, at + 1);
            at += entry.Length + 1;
        }

        body[at] = (byte)']';
        return body;
    }

    /// <summary>Null for a write that is too large for a body, or whose expiry could invalidate the whole batch.</summary>
    public static byte[]? Of(BatchPut write, DateTimeOffset now, int bodyBytesMax)
    {
        PutRequest put = write.Put;
        bool hasOddLife = !put.HasStoredExpiry && (put.ExpiresAt <= now || put.ExpiresAt?.Year == DateTimeOffset.MaxValue.Year);
        if (put.Value.Length > bodyBytesMax || hasOddLife)
            return null;
        Utf8JsonWriter json = Begin(write.Key, put.Context);
        json.WriteBase64String("valueBase64", put.Value.Span);
        if (put.ContentType is { } type)
            json.WriteString("contentType", type);
        if (put.WrittenAt is { } written)
            json.WriteString("writtenAt", written.UtcDateTime);
        if (put is { ExpiresAt: { } exact, HasStoredExpiry: true })
            json.WriteString("expiresAt", exact.UtcDateTime);
        else if (put.ExpiresAt is { } moment)
            json.WriteString("ttl", RequestPath.Milliseconds(moment - now));
        if (put.LastWriteWins is { } wins && put.ContentType != ContentTypes.Update)
            json.WriteBoolean("lww", wins);
        return End(json);
    }

    private static Utf8JsonWriter Begin(EntryKey key, CausalContext? context)
    {
        ArrayBufferWriter<byte> bytes = _writer?.Bytes ?? new();
        Utf8JsonWriter json = (_writer ??= (bytes, new Utf8JsonWriter(bytes))).Json;
        bytes.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        json.WriteString("bucket"u8, key.Bucket);
        json.WriteBase64String("keyBase64"u8, key.Name.Span);
        if (context is not null)
            json.WriteString("context"u8, context.ToString());
        return json;
    }

    private static byte[] End(Utf8JsonWriter json)
    {
        json.WriteEndObject();
        json.Flush();
        byte[] entry = _writer!.Value.Bytes.WrittenSpan.ToArray();
        if (entry.Length > KeptBytesMax)
            _writer = null;
        return entry;
    }
}
