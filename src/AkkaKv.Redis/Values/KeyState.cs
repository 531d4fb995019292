using AkkaKv.Api;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Values;

/// <summary>A key's value. Hashes and lists are RESP arrays with a content type of their own; other plain values are strings.</summary>
/// <param name="ExpiresAt">Unix milliseconds; null for never.</param>
internal sealed record StoredValue(ReadOnlyMemory<byte> Bytes, string? ContentType = null, long? ExpiresAt = null)
{
    public const string Hash = "application/vnd.akkakv.redis-hash.v1";
    public const string List = "application/vnd.akkakv.redis-list.v1";

    public bool IsString => ContentType is not (Hash or List or ContentTypes.Structured);

    public string TypeName => ContentType switch { Hash => "hash", List => "list", ContentTypes.Structured => "structure", _ => "string" };
}

/// <summary>One key in memory, between its read and its write. A command that fails leaves it unchanged.</summary>
/// <param name="now">Unix milliseconds.</param>
internal sealed class KeyState(StoredValue? read, long now, int valueBytesMax)
{
    /// <summary>Null when the key is absent.</summary>
    public StoredValue? Value { get; private set; } = read;

    public bool IsChanged { get; private set; }

    public long Now => now;

    public int ValueBytesMax => valueBytesMax;

    /// <summary>The limit of replies that may repeat a value.</summary>
    public long ReplyBytesMax => (2L * valueBytesMax) + (1 << 20);

    /// <summary>The protocol of the client whose command runs.</summary>
    public RespVersion Resp { get; set; }

    /// <summary>The string; empty when the key is absent.</summary>
    public ReadOnlyMemory<byte> String => Value is { IsString: false } ? throw RedisException.WrongType : Value?.Bytes ?? default;

    public Reply StringOrNull => Value is null ? Resp.Null : Reply.Bulk(String);

    /// <summary>Null, or a value that has expired, deletes the key.</summary>
    public void Set(StoredValue? value)
    {
        // Writing a structured value back would undo concurrent removals from it.
        if (value?.ContentType == ContentTypes.Structured)
            throw RedisException.WrongType;
        RequireSize(value?.Bytes.Length ?? 0);
        IsChanged |= value is not null || Value is not null;
        Value = value?.ExpiresAt <= now ? null : value;
    }

    /// <summary>Keeps the expiry and the content type.</summary>
    public void SetString(byte[] bytes) => Set(new StoredValue(bytes, Value?.ContentType, Value?.ExpiresAt));

    /// <summary>A copy of the string, extended by zeros to at least this length.</summary>
    public byte[] CopyString(long lengthMin)
    {
        ReadOnlyMemory<byte> text = String;
        RequireSize(lengthMin);
        var copy = new byte[Math.Max(lengthMin, text.Length)];
        text.CopyTo(copy);
        return copy;
    }

    /// <summary>The items of a hash or a list; none when the key is absent.</summary>
    public byte[][] Items(string contentType)
    {
        if (Value is null)
            return [];
        // A client of the HTTP API may have written anything with this content type.
        return Value.ContentType == contentType && RequestParser.ReadAll(Value.Bytes) is [var array]
            && (contentType == StoredValue.List || array.Count % 2 == 0) ? array.Parts : throw RedisException.WrongType;
    }

    /// <summary>Keeps the expiry. Without items the key is deleted.</summary>
    public void SetItems(string contentType, byte[][] items) =>
        Set(items.Length == 0 ? null : new StoredValue(Reply.Bulks(items).Bytes, contentType, Value?.ExpiresAt));

    /// <summary>Returns to an earlier value.</summary>
    public void Undo(StoredValue? value, bool wasChanged) => (Value, IsChanged) = (value, wasChanged);

    /// <summary>An array within <see cref="ReplyBytesMax"/>.</summary>
    public Reply BoundedArray(IEnumerable<Reply> items)
    {
        long bytes = 0;
        Reply[] taken = [.. items.TakeWhile(item => (bytes += item.Bytes.Length) <= ReplyBytesMax)];
        return bytes <= ReplyBytesMax
            ? Reply.Array(taken)
            : throw new RedisException($"ERR the reply would exceed {ReplyBytesMax} bytes, so nothing was changed. Request less at once.");
    }

    private void RequireSize(long bytes)
    {
        if (bytes > valueBytesMax)
            throw new RedisException($"ERR a value must have at most {valueBytesMax} bytes (Limits:ValueBytesMax); found {bytes}");
    }
}
