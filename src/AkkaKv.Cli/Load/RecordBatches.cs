using AkkaKv.Api;
using AkkaKv.Backup.Entries;
using AkkaKv.Client;

namespace AkkaKv.Cli.Load;

/// <summary>How a load writes its records.</summary>
/// <param name="SinglesMax">The records that are sent alone at the same time.</param>
internal sealed record RecordWriteOptions(RequestOptions Quorum, bool IsBlind, bool RetriesIndeterminate, int SinglesMax);

/// <summary>Sends the records that wait at the same time as one batch. A record that fails there is sent alone, with retries.</summary>
/// <remarks>All records have one bucket and one cancellation, and no key is in flight twice.</remarks>
internal sealed class RecordBatches(AkkaKvClient client, RecordWriteOptions options) : IDisposable
{
    private const int BatchesAtOnce = 3;

    private readonly Lock _gate = new();
    private readonly Queue<Pending> _waiting = new();
    private readonly BatchSize _size = new();
    private readonly SemaphoreSlim _singles = new(options.SinglesMax);
    private int _senders;

    public async ValueTask<KvResult<WriteReceipt>> PutAsync(EntryKey key, ReadOnlyMemory<byte> value, CancellationToken cancellation)
    {
        var put = new PutRequest(value, "application/json");
        KvResult<WriteReceipt>? batched = _size.Takes(key, put) ? await EnqueueAsync(new Pending(key, put), cancellation) : null;
        bool isUnknown = batched?.Error?.Outcome == KvOutcome.Indeterminate;
        if (batched is { } first && (first.IsSuccess || (isUnknown && (!options.RetriesIndeterminate || StrongNames.IsStrong(key.Bucket)))))
            return first;
        await _singles.WaitAsync(cancellation);
        try
        {
            KvResult<WriteReceipt> alone = options.IsBlind
                ? await client.PutAsync(key, put, options.Quorum, cancellation)
                : await client.ReplaceAsync(key, put, options.Quorum, cancellation);
            return isUnknown && alone.Error is { } error ? error with { Outcome = KvOutcome.Indeterminate } : alone;
        }
        finally
        {
            _singles.Release();
        }
    }

    public void Dispose() => _singles.Dispose();

    private Task<KvResult<WriteReceipt>?> EnqueueAsync(Pending record, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _waiting.Enqueue(record);
            if (_senders == BatchesAtOnce)
                return record.Result.Task;
            _senders++;
        }

        _ = SendAllAsync(cancellation);
        return record.Result.Task;
    }

    private async Task SendAllAsync(CancellationToken cancellation)
    {
        while (Take(out long bytes) is { Count: > 0 } batch)
        {
            try
            {
                await SendAsync(batch, bytes, cancellation);
                batch.ForEach(static record => record.Result.TrySetResult(null));
            }
            catch (Exception failure)
            {
                batch.ForEach(record => record.Result.TrySetException(failure));
            }
        }
    }

    // A sender ends with an empty batch.
    private List<Pending> Take(out long bytes)
    {
        lock (_gate)
        {
            List<Pending> batch = [];
            for (bytes = 0; !_size.IsFull(batch.Count, bytes) && _waiting.TryDequeue(out Pending? next); batch.Add(next))
                bytes += BatchSize.BytesOf(next.Key, next.Put);
            _senders -= batch.Count == 0 ? 1 : 0;
            return batch;
        }
    }

    // As in ReplaceAsync, the context is for a write that cannot be ordered.
    private async Task SendAsync(List<Pending> batch, long bytes, CancellationToken cancellation)
    {
        RequestOptions quorum = options.Quorum;
        batch = batch.FindAll(record => _size.Takes(record.Key, record.Put));
        if (!options.IsBlind && batch is [var first, ..] && !StrongNames.IsStrong(first.Key.Bucket))
        {
            var heads = await client.HeadManyAsync([.. batch.Select(static record => record.Key)], quorum, cancellation);
            _size.Observe(heads, bytes);
            batch = [.. batch.Zip(heads).Where(static read => read.Second.IsSuccess).Select(static read =>
                read.First with { Put = read.First.Put with { Context = read.Second.Value.Context, LastWriteWins = false } })];
            quorum = quorum with { Order = WriteOrder.Replace };
        }

        var writes = await client.PutManyAsync([.. batch.Select(static one => new BatchPut(one.Key, one.Put))], quorum, cancellation);
        _size.Observe(writes, bytes);
        foreach ((Pending record, KvResult<WriteReceipt> write) in batch.Zip(writes))
            record.Result.SetResult(write);
    }

    private sealed record Pending(EntryKey Key, PutRequest Put)
    {
        /// <summary>Null when the record was not sent.</summary>
        public TaskCompletionSource<KvResult<WriteReceipt>?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
