using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Tells an opening which objects are dead, so that it can move them to the backlog before they fill the memory.</summary>
internal sealed class BacklogRebuild(StoreOptions options, SegmentTable segments, ulong storeId, KeyRing? keys) : IDisposable
{
    // Larger records are too few to fill the memory before they fill the disk.
    private const int ReadBytesMax = 64 << 10;

    private readonly uint _seed = RecordFormat.StoreSeed(storeId);
    private readonly RecordDecryptor? _decryptor = keys is null ? null : new RecordDecryptor(storeId, keys.Find);
    private readonly long _memoryBytesMax = options.MemoryBytesMax == 0 ? long.MaxValue : options.MemoryBytesMax;
    private long _earlierBytes;

    // The node's own clock may be wrong, so it does not decide what has expired.
    private long _expiredMillis;

    /// <summary>Replaces the files of the last process by empty backlogs.</summary>
    public void Begin(IStoreDisk disk, LoopIndex[] indexes)
    {
        foreach (string name in disk.List().Where(static name => name.StartsWith(BacklogFile.NamePrefix, StringComparison.Ordinal)))
        {
            using (IStoreFile file = disk.Open(name))
            {
                _earlierBytes += file.Length;
                _expiredMillis = Math.Max(_expiredMillis, BacklogFile.ExpiredMillisOf(file));
            }

            // The time stays, in case this opening is interrupted.
            if (_expiredMillis == 0 || !disk.TryShrink(name, BacklogFile.FirstBlockBytes))
                disk.Delete(name);
        }

        for (int loop = 0; loop < indexes.Length; loop++)
        {
            indexes[loop].UseBacklogs(disk, loop, options.Backlog, _memoryBytesMax / indexes.Length);
            indexes[loop].Of(StoreSpace.Objects).Backlog!.NotePassed(_expiredMillis);
        }
    }

    /// <remarks>
    /// Only its record shows whether an encrypted object, a decision or one with a past expiry is dead. Reading them slows the
    /// opening, so it is left to the running node unless they may not fit in the memory.
    /// </remarks>
    public (IndexState State, bool IsDead) Describe(LogPosition at, in RecordView record, long indexBytes)
    {
        IndexState state = record is { Type: RecordType.Put, Object.IsEmpty: false } ? IndexStates.OfSmall(record.Key, record.Object)
            : record.State;
        if (state.Presence is Presence.Deleted or Presence.Hidden && !StoreKey.IsOfSystem(record.Key))
            return (state, IsDead: true);
        bool mayRead = _earlierBytes > _memoryBytesMax / 8 || IsNearlyFull(indexBytes);
        bool isOpen = state.At(_expiredMillis).Presence is not (Presence.Plain or Presence.Structured);
        return (isOpen && mayRead && record.Bytes <= ReadBytesMax ? Read(at, record.Bytes) : null) ?? (state, IsDead: false);
    }

    /// <summary>A page does not show whether its value is dead. So any page moves once the memory is nearly full.</summary>
    public bool MovesPage(ReadOnlySpan<byte> key, long indexBytes) => IsNearlyFull(indexBytes) && !ObjectPatches.IsPatch(key);

    public void Dispose() => _decryptor?.Dispose();

    private bool IsNearlyFull(long indexBytes) => indexBytes > _memoryBytesMax / 4 * 3;

    // The replica heals a record that cannot be read.
    private (IndexState State, bool IsDead)? Read(LogPosition at, int recordBytes)
    {
        byte[] bytes = new byte[recordBytes];
        try
        {
            return segments.TryRead(at, bytes) && RecordFormat.TryRead(bytes, _seed, at, out RecordView record)
                && RecordDecryptor.TryTakeObject(_decryptor, record, bytes, out Memory<byte> stored)
                    ? IndexStates.OfRead(StoreKey.OfStored(record.Key.ToArray()), stored, _expiredMillis)
                    : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
