using System.Runtime.InteropServices;
using AkkaKv.Api;

namespace AkkaKv.Backup.Entries;

/// <summary>Estimates of the bytes for which entries count in the size of a cache, from below and from above.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct StoredSize(long Least, long Most)
{
    // The header, the version and the times of a value; the dot and the path of an item.
    private const int ValueOverheadBytes = 100;
    private const int ItemOverheadBytes = 32;

    // The most that JSON needs for one byte of an item.
    private const int EscapeBytes = 6;

    public static StoredSize operator +(StoredSize left, StoredSize right) => new(left.Least + right.Least, left.Most + right.Most);

    /// <summary>Without its pieces.</summary>
    public static StoredSize Of(KeyValues entry)
    {
        var size = new StoredSize(entry.Key.Name.Length, entry.Key.Name.Length + entry.Key.Bucket.Length);
        foreach (PutRequest value in entry.Values)
        {
            size += value.ContentType == ContentTypes.Structured ? OfJson(value.Value.Span) : new(value.Value.Length, value.Value.Length);
            size += new StoredSize(0, ValueOverheadBytes);
        }

        return size;
    }

    public static StoredSize OfJson(ReadOnlySpan<byte> json) =>
        new(json.Length / EscapeBytes, json.Length + ((long)ItemOverheadBytes * json.Count((byte)',')));
}
