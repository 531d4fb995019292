using System.Buffers;
using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Http;

/// <summary>Writes the JSON object of one key of a batch.</summary>
internal static class BatchEntries
{
    public static byte[] Of(EntryKey key, CausalContext? context) => Of(key, context, static _ => { });

    /// <summary>Null for a delete that a node which ignores the order would apply to all values.</summary>
    public static byte[]? Of(BatchDelete delete, WriteOrder? order) =>
        order == WriteOrder.IfUnchanged && delete.Context is null ? null : Of(delete.Key, delete.Context);

    /// <summary>Null for a write that is too large for a body, or whose expiry could invalidate the whole batch.</summary>
    public static byte[]? Of(BatchPut write, WriteOrder? order, DateTimeOffset now, int bodyBytesMax)
    {
        PutRequest put = write.Put;
        bool hasOddLife = !put.HasStoredExpiry && (put.ExpiresAt <= now || put.ExpiresAt?.Year == DateTimeOffset.MaxValue.Year);
        if (put.Value.Length > bodyBytesMax || hasOddLife)
            return null;
        return Of(write.Key, put.Context, json =>
        {
            json.WriteBase64String("valueBase64", put.Value.Span);
            if (put.ContentType is { } type)
                json.WriteString("contentType", type);
            if (put.WrittenAt is { } written)
                json.WriteString("writtenAt", written.UtcDateTime);
            if (put is { ExpiresAt: { } exact, HasStoredExpiry: true })
                json.WriteString("expiresAt", exact.UtcDateTime);
            else if (put.ExpiresAt is { } moment)
                json.WriteString("ttl", RequestPath.Milliseconds(moment - now));
            if (put.LastWriteWins is { } wins)
                json.WriteBoolean("lww", wins);
            else if (order == WriteOrder.Replace) // A node that ignores the order would add a sibling.
                json.WriteBoolean("lww", true);
        });
    }

    private static byte[] Of(EntryKey key, CausalContext? context, Action<Utf8JsonWriter> writeMore)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString("bucket", key.Bucket);
            json.WriteBase64String("keyBase64", key.Name.Span);
            if (context is not null)
                json.WriteString("context", context.ToString());
            writeMore(json);
            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }
}
