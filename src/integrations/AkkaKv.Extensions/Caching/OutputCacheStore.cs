using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.OutputCaching;

namespace AkkaKv.Extensions.Caching;

/// <summary>Responses with tags.</summary>
/// <remarks>
/// Each tag is a key with a random token, and a response is valid while all its tags have the tokens that it has recorded. So an eviction
/// is one delete. A stored response is the number of its tags, the hash and the token of each, and the body.
/// </remarks>
internal sealed class OutputCacheStore(CacheStore store) : IOutputCacheStore
{
    private const string ResponsePrefix = "response/";
    private const int HashBytes = SHA256.HashSizeInBytes;
    private const int TokenBytes = 16;
    private const int TagBytes = HashBytes + TokenBytes;
    private const int ParallelTagsMax = 16;
    private const int TagAttemptsMax = 8;

    public async ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ReadOnlyMemory<byte> stored = (await store.ReadAsync(ResponsePrefix + key, cancellationToken).ConfigureAwait(false)).Value;
        return BinaryPrimitives.TryReadInt32LittleEndian(stored.Span, out int tags)
            && await AllAsync(tags, at => IsCurrentAsync(stored.Slice(OffsetOf(at), TagBytes), cancellationToken)).ConfigureAwait(false)
                ? stored[OffsetOf(tags)..].ToArray()
                : null;
    }

    public async ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        tags ??= [];
        var header = new CacheHeader(store.NowMillis + CacheHeader.MillisOf(validFor), SlidingMillis: 0);
        byte[] stored = new byte[OffsetOf(tags.Length) + value.Length];
        BinaryPrimitives.WriteInt32LittleEndian(stored, tags.Length);
        value.CopyTo(stored, OffsetOf(tags.Length));

        // If a tag changes too often to be recorded, the response is stored without its token and counts as evicted.
        await AllAsync(tags.Length, at => TryRecordAsync(tags[at], stored.AsMemory(OffsetOf(at)), header.EndMillis, cancellationToken))
            .ConfigureAwait(false);
        await store.WriteAsync(ResponsePrefix + key, stored, header, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) =>
        new(store.RemoveAsync(KeyOf(HashOf(tag)), cancellationToken));

    private static int OffsetOf(int tagIndex) => sizeof(int) + (tagIndex * TagBytes);

    private static byte[] HashOf(string tag) => SHA256.HashData(Encoding.UTF8.GetBytes(tag));

    private static string KeyOf(ReadOnlySpan<byte> hash) => "tag/" + Convert.ToHexStringLower(hash);

    private static async ValueTask<bool> AllAsync(int count, Func<int, Task<bool>> holds)
    {
        foreach (int[] indexes in Enumerable.Range(0, count).Chunk(ParallelTagsMax))
        {
            if ((await Task.WhenAll(indexes.Select(holds)).ConfigureAwait(false)).Contains(false))
                return false;
        }

        return true;
    }

    private async Task<bool> IsCurrentAsync(ReadOnlyMemory<byte> recorded, CancellationToken cancellation)
    {
        CacheSnapshot tag = await store.ReadAsync(KeyOf(recorded.Span[..HashBytes]), cancellation).ConfigureAwait(false);
        return tag.Value.Span.SequenceEqual(recorded.Span[HashBytes..]);
    }

    // A tag must outlive its responses. It gets twice the time, so that most of them only read it.
    private async Task<bool> TryRecordAsync(string tag, Memory<byte> target, long endMillis, CancellationToken cancellation)
    {
        byte[] hash = HashOf(tag);
        string key = KeyOf(hash);
        var longer = new CacheHeader(endMillis + (endMillis - store.NowMillis), SlidingMillis: 0);
        for (int attempt = 0; attempt < TagAttemptsMax; attempt++)
        {
            CacheSnapshot read = await store.ReadAsync(key, cancellation).ConfigureAwait(false);
            ReadOnlyMemory<byte> token = read.Header is null ? RandomNumberGenerator.GetBytes(TokenBytes) : read.Value;
            if (read.Header?.EndMillis >= endMillis
                || await store.TryReplaceAsync(key, read, token, longer, cancellation).ConfigureAwait(false))
            {
                hash.CopyTo(target);
                token.CopyTo(target[HashBytes..TagBytes]);
                return true;
            }
        }

        return false;
    }
}
