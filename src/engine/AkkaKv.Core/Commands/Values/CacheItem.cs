using System.Buffers.Binary;
using System.Security.Cryptography;

namespace AkkaKv.Commands.Values;

/// <summary>An item of memcached. Its flags, its version and its marks are stored in the content type of its value.</summary>
/// <param name="Flags">A number that the client keeps with the value.</param>
/// <param name="Cas">The version, for compare-and-swap.</param>
/// <param name="ExpiresAt">Unix milliseconds; null for never.</param>
internal sealed record CacheItem(ReadOnlyMemory<byte> Bytes, uint Flags, ulong Cas, long? ExpiresAt)
{
    private const string ContentType = "application/vnd.akkakv.memcached.v1";

    /// <summary>The value was invalidated, and is served until a client stores a new one.</summary>
    public bool IsStale { get; init; }

    /// <summary>A client was told to compute the new value.</summary>
    public bool IsClaimed { get; init; }

    public StoredValue Stored => new(Bytes, $"{ContentType};f={Flags};c={Cas};x={(IsStale ? 1 : 0)};z={(IsClaimed ? 1 : 0)}", ExpiresAt);

    /// <summary>A value that was written by HTTP has no flags, and its hash is its version.</summary>
    public static CacheItem Of(StoredValue value) =>
        value.ContentType?.Split(';', '=') is [ContentType, "f", var flagsText, "c", var casText, "x", var stale, "z", var claimed]
        && uint.TryParse(flagsText, out uint flags) && ulong.TryParse(casText, out ulong cas)
            ? new(value.Bytes, flags, cas, value.ExpiresAt) { IsStale = stale == "1", IsClaimed = claimed == "1" }
            : new(value.Bytes, 0, HashOf(value.Bytes), value.ExpiresAt);

    /// <summary>The content type of an item, with the hash of a new value as its version; null for any other content type.</summary>
    public static string? Reversioned(string? contentType, ReadOnlyMemory<byte> bytes) =>
        contentType?.StartsWith(ContentType + ";f=", StringComparison.Ordinal) is true
            ? (Of(new StoredValue(bytes, contentType, null)) with { Cas = HashOf(bytes) }).Stored.ContentType
            : null;

    private static ulong HashOf(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes.Span)) >> 8;
}
