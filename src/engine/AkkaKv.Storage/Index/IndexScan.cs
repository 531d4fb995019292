using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;

namespace AkkaKv.Storage.Index;

/// <summary>One part of a scan of an index, from its memory and its backlog. Keys whose hashes share 32 bits stay together.</summary>
/// <param name="latest">Takes only the keys that have waited since this time or longer; null takes all.</param>
/// <param name="keysMax">The part ends when it has so many keys.</param>
internal sealed class IndexScan(KeyIndex index, IndexEntries entries, ulong firstHash, ulong lastHash, uint? latest, int keysMax)
{
    // One part takes tens of microseconds, and its response is tens of kilobytes.
    private const int ExaminedMax = 1024;
    private const int KeyBytesPerExamined = 128;

    private readonly List<int> _numbers = [];
    private readonly ulong _end = lastHash;
    private ulong _last = lastHash;

    /// <returns>The first hash after the part; null at the end of the range.</returns>
    public ulong? Run(Action<StoreKey, WaitingRecord> found)
    {
        SearchMemory();
        if (index.Backlog is { Count: > 0 } backlog)
            SearchBacklog(backlog, found);
        foreach (int number in _numbers)
        {
            if (entries[number].HashTop <= _last >> 32 && index.KeyOf(number) is var key && key.Hash >= firstHash && key.Hash <= _last)
                found(key, index.WaitingOf(number));
        }

        return _last == _end ? null : _last + 1;
    }

    private void SearchMemory()
    {
        (long first, long last) = ((long)(firstHash >> 32), (long)(_end >> 32));
        long next = first;
        for (int examined = 0; examined < ExaminedMax && next <= last;)
        {
            (KeyBucket bucket, int bytes) = (index.BucketOf((uint)next), 0);
            for (int slot = 0; slot < bucket.SlotCount; slot++)
            {
                int number = bucket.NumberAt(slot);
                if (number < 0 || !Takes(index.Waiting[number]) || entries[number].HashTop < first || entries[number].HashTop > last)
                    continue;
                _numbers.Add(number);
                bytes += entries[number].KeyBytes;
            }

            (examined, next) = (examined + 1 + Math.Max(bucket.Count, bytes / KeyBytesPerExamined), KeyIndex.EndOf(bucket, next));
        }

        EndAt((ulong)(next - 1) << 32);
        if (_numbers.Count > keysMax)
            EndAt((ulong)_numbers.Select(number => entries[number].HashTop).Order().ElementAt(keysMax - 1) << 32);
    }

    private void SearchBacklog(BacklogTable backlog, Action<StoreKey, WaitingRecord> found)
    {
        (int examined, int taken) = (0, 0);
        foreach (BacklogEntry entry in backlog.Scan(firstHash, _last))
        {
            if (entry.Hash > _last)
                return;
            if (entry.Record is var record && Takes(record.Since))
            {
                found(StoreKey.OfStored(entry.Key.ToArray()), record);
                taken++;
            }

            if ((examined += 1 + (entry.Key.Length / KeyBytesPerExamined)) >= ExaminedMax || taken == keysMax)
                EndAt(entry.Hash);
        }
    }

    private bool Takes(uint since) => latest is null || (since != 0 && since <= latest);

    private void EndAt(ulong hash) => _last = Math.Min(_last, hash | uint.MaxValue);
}
