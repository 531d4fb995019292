using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>Replaces keys that have one small value, with one read and one write for many of them.</summary>
internal sealed class EntryBatches(IKeyValueStore client, OwnerReads reads)
{
    // By default a node takes 768 keys of batches at a time.
    private const int BatchesAtOnce = 4;

    private readonly BatchSize _size = new();

    /// <param name="entries">With different keys.</param>
    /// <param name="scanned">All keys of the cluster, if they are known. Others need no read.</param>
    /// <param name="done">Called for each finished entry, with false if the cluster has refused its value as expired.</param>
    /// <returns>The other entries. Each needs requests of its own, which also report its error.</returns>
    public async Task<IEnumerable<KeyValues>> WriteAsync(
        IReadOnlyList<KeyValues> entries, IReadOnlySet<EntryKey>? scanned, Action<bool> done, CancellationToken cancellation)
    {
        var left = new ConcurrentQueue<KeyValues>();
        var chosen = new List<(KeyValues Entry, RequestOptions Quorum)>();
        bool hasFailed = false;
        foreach (KeyValues entry in entries)
        {
            if (!hasFailed && (await reads.WriteQuorumAsync(entry.Key, int.MaxValue, cancellation)).ValueOrDefault is { } quorum)
            {
                chosen.Add((entry, quorum));
                continue;
            }

            // Each further entry could wait for the same timeout.
            hasFailed = true;
            left.Enqueue(entry);
        }

        var batches = chosen.GroupBy(static one => one.Quorum, static one => one.Entry)
            .SelectMany(same => Split(same, left).Select(batch => (batch.Entries, batch.Bytes, Quorum: same.Key)));
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = BatchesAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(batches, atOnce, async (batch, stop) =>
        {
            var read = new List<(KeyValues Entry, EntrySummary? Present)>();
            bool areAbsent = scanned is not null && !batch.Entries.Exists(entry => scanned.Contains(entry.Key));
            var heads = areAbsent ? null : await reads.HeadManyAsync([.. batch.Entries.Select(static entry => entry.Key)], stop);
            _size.Observe(heads ?? [], batch.Bytes);
            foreach ((int index, KeyValues entry) in batch.Entries.Index())
            {
                if (heads?[index].Error is null)
                    read.Add((entry, heads?[index].Value));
                else
                    left.Enqueue(entry);
            }

            var writes = await client.PutManyAsync([.. read.Select(static one => PutOf(one.Entry, one.Present))], batch.Quorum, stop);
            _size.Observe(writes, batch.Bytes);
            foreach (var ((entry, _), write) in read.Zip(writes))
            {
                if (write.Error is { } failure)
                    reads.OnWriteFailed(failure);
                if (write.Error?.Cause == KvErrorCause.Expired || write.ValueOrDefault is { Siblings: <= 1 })
                    done(write.IsSuccess);
                else
                    left.Enqueue(entry);
            }
        });
        return left;
    }

    private static BatchPut PutOf(KeyValues entry, EntrySummary? present) =>
        new(entry.Key, entry.PutOf(entry.Values[0], present?.Context));

    // By bucket, because each has its own quorum.
    private IEnumerable<(List<KeyValues> Entries, long Bytes)> Split(IEnumerable<KeyValues> entries, ConcurrentQueue<KeyValues> left)
    {
        foreach (IGrouping<string, KeyValues> bucket in entries.GroupBy(static entry => entry.Key.Bucket, StringComparer.Ordinal))
        {
            (List<KeyValues> batch, long bytes) = ([], 0);
            foreach (KeyValues entry in bucket)
            {
                if (entry is not { Values: [var only], FencingToken: 0, Pieces: null }
                    || Sequences.Has(entry.Key) || !_size.Takes(entry.Key, only))
                {
                    left.Enqueue(entry);
                    continue;
                }

                batch.Add(entry);
                if (!_size.IsFull(batch.Count, bytes += BatchSize.BytesOf(entry.Key, only)))
                    continue;
                yield return (batch, bytes);
                (batch, bytes) = ([], 0);
            }

            if (batch.Count > 0)
                yield return (batch, bytes);
        }
    }
}
