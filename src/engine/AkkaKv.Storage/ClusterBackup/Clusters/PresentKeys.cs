using System.Collections.Concurrent;
using AkkaKv.Api;

namespace AkkaKv.Backup.Clusters;

/// <summary>Finds the keys of a cluster that has few. A restore reads the contexts of only these, which halves its requests.</summary>
internal static class PresentKeys
{
    public const int KeysMax = 32 << 10;

    // Most of a scan of few keys is waiting, so some ranges of hashes are scanned at once.
    private const int RangeBits = 2;

    /// <param name="bucket">Null for all buckets.</param>
    /// <returns>The keys, also the deleted ones; null when there are many, and in any doubt.</returns>
    public static async Task<IReadOnlySet<EntryKey>?> ScanAsync(IKeyScanner client, string? bucket, CancellationToken cancellation)
    {
        var keys = new ConcurrentQueue<EntryKey>();
        bool[] ranges = await Task.WhenAll(Enumerable.Range(0, 1 << RangeBits).Select(range => TryScanAsync((ulong)range)));
        return ranges.Contains(false) ? null : keys.ToHashSet();

        async Task<bool> TryScanAsync(ulong range)
        {
            for (ulong? cursor = range << (64 - RangeBits); cursor is { } from && from >> (64 - RangeBits) == range;)
            {
                KeyPage? page = (await client.ScanAsync(bucket, from, cancellation)).ValueOrDefault;
                if (page is not { IsComplete: true, MissingOwners.Count: 0 } || keys.Count > KeysMax)
                    return false;
                foreach (EntryKey key in page.Keys)
                    keys.Enqueue(key);
                cursor = page.NextCursor;
            }

            return true;
        }
    }
}
