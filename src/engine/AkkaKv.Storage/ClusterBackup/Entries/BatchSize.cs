using AkkaKv.Api;

namespace AkkaKv.Backup.Entries;

/// <summary>Learns how large a batch may be: the cluster does not report its limit, and a proxy may have a lower one.</summary>
internal sealed class BatchSize
{
    // The names, the times and a context.
    private const int EntryBytes = 256;

    private volatile int _bytesMax = 512 << 10;

    /// <summary>Above this a value gains nothing from a batch, which would also encode it.</summary>
    private int EntryBytesMax => _bytesMax / 16;

    public static int BytesOf(EntryKey key, PutRequest put) => EntryBytes + key.Name.Length + put.Value.Length;

    public bool Takes(EntryKey key, PutRequest put) => BytesOf(key, put) <= EntryBytesMax && put.ContentType != ContentTypes.Update;

    public bool IsFull(int keys, long bytes) => keys == Batch.KeysMax || bytes + EntryBytesMax > _bytesMax;

    /// <summary>Halves the size after a batch that was refused as a whole. Its keys then share one error.</summary>
    public void Observe<T>(IReadOnlyList<KvResult<T>> results, long bytes)
        where T : class
    {
        if (results is [{ Error: { Retryable: false, Outcome: KvOutcome.NotAttempted } first }, .., var last]
            && ReferenceEquals(first, last.Error))
            _bytesMax = (int)Math.Min(_bytesMax, first.Code == KvErrorCode.ValueTooLarge ? bytes / 2 : _bytesMax / 2);
    }
}
