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
    public static CacheItem Of(StoredValue value)
    {
        // The last range takes any further parts.
        Span<Range> parts = stackalloc Range[10];
        ReadOnlySpan<char> type = value.ContentType;
        return type.SplitAny(parts, ";=") == 9 && type[parts[0]] is ContentType
            && type[parts[1]] is "f" && type[parts[3]] is "c" && type[parts[5]] is "x" && type[parts[7]] is "z"
            && uint.TryParse(type[parts[2]], out uint flags) && ulong.TryParse(type[parts[4]], out ulong cas)
                ? new(value.Bytes, flags, cas, value.ExpiresAt) { IsStale = type[parts[6]] is "1", IsClaimed = type[parts[8]] is "1" }
                : new(value.Bytes, 0, HashOf(value.Bytes), value.ExpiresAt);
    }

    /// <summary>The content type of an item, with the hash of a new value as its version; null for any other content type.</summary>
    public static string? Reversioned(string? contentType, ReadOnlyMemory<byte> bytes) =>
        contentType?.StartsWith(ContentType + ";f=", StringComparison.Ordinal) is true
            ? (Of(new StoredValue(bytes, contentType, null)) with { Cas = HashOf(bytes) }).Stored.ContentType
            : null;

    private static ulong HashOf(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes.Span)) >> 8;
}
