using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>Answers one <see cref="StoreDueRequest"/>. It visits only the buckets that have a due key.</summary>
internal sealed class DueKeys(KeyIndex index, IndexEntries entries, StoreDueRequest request, List<StoreKey> found)
{
    // The replica holds the objects of all due keys of a batch at once.
    private const int KeysMax = 64;
    private const int BytesMax = 128 << 10;

    private readonly uint _first = (uint)(request.FirstHash >> 32);
    private readonly uint _last = (uint)(request.LastHash >> 32);
    private long _bytes;

    private bool IsFull => _bytes >= BytesMax || found.Count == KeysMax;

    /// <summary>Expired keys come first, because it takes many minutes to examine a large store after its opening.</summary>
    /// <returns>The bytes of the records.</returns>
    public long Take()
    {
        long now = Math.Clamp(request.NowMillis / 1000, 0, uint.MaxValue - 1);
        foreach (KeyBucket bucket in Buckets().Where(bucket => bucket.DueMin <= now))
            TakeExpired(bucket, now);
        foreach (KeyBucket bucket in Buckets().Where(static bucket => !bucket.IsExamined))
            TakeUnexamined(bucket);
        return _bytes;
    }

    private IEnumerable<KeyBucket> Buckets()
    {
        for (long next = _first; next <= _last && !IsFull; next = KeyIndex.EndOf(index.BucketOf((uint)next), next))
        {
            if (index.BucketOf((uint)next) is { Count: > 0 } bucket)
                yield return bucket;
        }
    }

    private void TakeExpired(KeyBucket bucket, long now)
    {
        bucket.DueMin = uint.MaxValue;
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is >= 0 and var number && entries.DueOf(number) is var due && (due > now || !TryTake(number)))
                bucket.DueMin = Math.Min(bucket.DueMin, due);
        }
    }

    private void TakeUnexamined(KeyBucket bucket)
    {
        bucket.IsExamined = true;
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is >= 0 and var number && !entries[number].Has(EntryTraits.Examined) && !TryTake(number))
                bucket.IsExamined = false;
        }
    }

    private bool TryTake(int number)
    {
        if (IsFull || entries[number].HashTop < _first || entries[number].HashTop > _last)
            return false;
        entries.SetDue(number, 0);
        found.Add(index.KeyOf(number));
        _bytes += entries[number].RecordBytes;
        return true;
    }
}
