using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>Compares entries with the keys of a cluster. It changes nothing.</summary>
internal sealed class EntryComparison(IBackupCluster cluster, ProgressLine progress)
{
    public const string Add = "add";
    public const string Replace = "replace";
    public const string Delete = "delete";

    private const int ReadsAtOnce = 16;

    private readonly OwnerReads _reads = new(cluster, progress);

    /// <summary>The keys that differ from their entries, with one of the constants. A value in pieces always counts as different.</summary>
    /// <param name="entries">Without expired values. One without values means that its key is to be absent.</param>
    public async IAsyncEnumerable<(string Change, EntryKey Key)> ChangesAsync(
        IEnumerable<KeyValues> entries, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach ((int index, KeyValues[] some) in entries.Chunk(ReadsAtOnce).Index())
        {
            await (index == 0 ? _reads.RefreshAsync(cancellation) : Task.CompletedTask);
            foreach (var (entry, change) in some.Zip(await Task.WhenAll(some.Select(entry => ChangeOfAsync(entry, cancellation)))))
            {
                if (change is not null)
                    yield return (change, entry.Key);
            }
        }
    }

    /// <summary>The bytes for which these keys count in a cache at most; null if one of them cannot be read whole.</summary>
    public async Task<long?> BytesOfAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation)
    {
        long bytes = 0;
        foreach (EntryKey[] some in keys.Chunk(ReadsAtOnce))
        {
            foreach (var (key, read) in some.Zip(await Task.WhenAll(some.Select(key => _reads.GetAsync(key, cancellation)))))
            {
                if (read.ValueOrDefault is not { } entry)
                    return null;
                bytes += StoredSize.Of(new(key, [.. entry.Siblings.Select(static one => new PutRequest(one.Value, one.ContentType))])).Most;
            }
        }

        return bytes;
    }

    private static bool AreEqual(PutRequest value, Sibling present) =>
        (value.ContentType, value.ExpiresAt) == (present.ContentType, present.ExpiresAt)
        && value.Value.Span.SequenceEqual(present.Value.Span);

    /// <returns>Null for none.</returns>
    private async Task<string?> ChangeOfAsync(KeyValues entry, CancellationToken cancellation)
    {
        KvResult<EntrySummary> head = await _reads.HeadAsync(entry.Key, cancellation);
        if (head.Error?.Code != KvErrorCode.DataCorrupt && !head.Value.Found)
            return entry.IsAbsent ? null : Add;
        if (entry.IsAbsent)
            return Delete;
        IReadOnlyList<Sibling> present =
            entry.Pieces is null ? (await _reads.GetAsync(entry.Key, cancellation)).ValueOrDefault?.Siblings ?? [] : [];
        bool isAhead = Sequences.Has(entry.Key) && present is [var only]
            && Sequences.IsAhead(only.Value, entry.Values[0].Value);
        bool isEqual = present.Count == entry.Values.Count && entry.Values.All(value => present.Any(one => AreEqual(value, one)))
            && present.All(one => entry.Values.Any(value => AreEqual(value, one)));
        return isAhead || isEqual ? null : Replace;
    }
}
