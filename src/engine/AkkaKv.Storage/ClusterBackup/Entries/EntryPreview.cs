using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>A dry run: compares entries with the keys of a cluster, and names those that would change.</summary>
/// <param name="changes">Receives a line for each such key.</param>
internal sealed class EntryPreview(IBackupCluster cluster, EntryCheck check, ProgressLine progress, Action<string> changes) : IEntrySink
{
    private const int ReadsAtOnce = 16;

    private readonly OwnerReads _reads = new(cluster, progress);

    public long Written { get; private set; }

    public long Failed { get; private set; }

    public long Expired { get; private set; }

    public async Task WriteAsync(IEnumerable<KeyValues> entries, string? resume, CancellationToken cancellation)
    {
        if (resume is not null)
            throw new BackupException("a dry run compares all keys, so it cannot be resumed. Leave --resume out");
        await _reads.RefreshAsync(cancellation);
        foreach (KeyValues?[] some in entries.Select(check.Admit).Chunk(ReadsAtOnce))
        {
            KeyValues[] taken = [.. some.OfType<KeyValues>().Select(WithoutExpired)];
            Failed += some.Length - taken.Length;
            foreach (var (entry, change) in taken.Zip(await Task.WhenAll(taken.Select(entry => ChangeOfAsync(entry, cancellation)))))
            {
                Expired += entry.IsAbsent ? 1 : 0;
                Written += change is null || entry.IsAbsent ? 0 : 1;
                if (change is not null)
                    changes($"{change} {entry.Key}");
            }
        }
    }

    public async Task<long> DeleteAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation)
    {
        long found = 0;
        foreach (EntryKey key in keys)
        {
            if (await ChangeOfAsync(new KeyValues(key, []), cancellation) is not { } change)
                continue;
            changes($"{change} {key}");
            found++;
        }

        return found;
    }

    private static bool AreEqual(PutRequest value, Sibling present) =>
        (value.ContentType, value.ExpiresAt) == (present.ContentType, present.ExpiresAt)
        && value.Value.Span.SequenceEqual(present.Value.Span);

    private KeyValues WithoutExpired(KeyValues entry) =>
        entry with { Values = [.. entry.Values.Where(value => value.ExpiresAt is not { } end || end > progress.Time.GetUtcNow())] };

    /// <returns>Null for none. A value in pieces is not compared, so it always counts as changed.</returns>
    private async Task<string?> ChangeOfAsync(KeyValues entry, CancellationToken cancellation)
    {
        if (!(await _reads.HeadAsync(entry.Key, cancellation)).Value.Found)
            return entry.IsAbsent ? null : "add";
        if (entry.IsAbsent)
            return "delete";
        IReadOnlyList<Sibling> present =
            entry.Pieces is null ? (await _reads.GetAsync(entry.Key, cancellation)).ValueOrDefault?.Siblings ?? [] : [];
        bool isAhead = Sequences.Has(entry.Key) && present is [var only]
            && Sequences.IsAhead(only.Value, entry.Values[0].Value);
        bool isEqual = present.Count == entry.Values.Count && entry.Values.All(value => present.Any(one => AreEqual(value, one)))
            && present.All(one => entry.Values.Any(value => AreEqual(value, one)));
        return isAhead || isEqual ? null : "replace";
    }
}
