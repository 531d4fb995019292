namespace AkkaKv.Api;

/// <summary>Lists the keys of a cluster page by page, in the order of their hashes.</summary>
public interface IKeyScanner
{
    /// <summary>Lists the next keys, as their owners hold them.</summary>
    /// <remarks>
    /// A scan is not a snapshot. Complete pages list every key once that a strict read with the bucket's N and R finds throughout the
    /// scan, and any other key at most once. Deleted and expired keys are listed until they are reaped: read a key to get its values.
    /// </remarks>
    /// <param name="bucket">Null for all buckets.</param>
    /// <param name="cursor">0 at first, then <see cref="KeyPage.NextCursor"/>. It is valid on every node and does not expire.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    ValueTask<KvResult<KeyPage>> ScanAsync(string? bucket = null, ulong cursor = 0, CancellationToken cancellationToken = default);
}

/// <summary>The keys of one range of hashes.</summary>
/// <param name="Keys">Up to about 2,000 for each owner. A page may be empty although more follow.</param>
/// <param name="NextCursor">The first hash of the next page; null after the last page.</param>
/// <param name="IsComplete">
/// False when keys may be missing: fewer than R owners responded, or only one of several reachable ones. Request the same page again.
/// </param>
/// <param name="MissingOwners">The owners that did not respond.</param>
public sealed record KeyPage(IReadOnlyList<EntryKey> Keys, ulong? NextCursor, bool IsComplete, IReadOnlyList<string> MissingOwners);
