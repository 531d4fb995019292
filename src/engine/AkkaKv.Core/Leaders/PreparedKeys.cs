using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The keys of the prepares that one member has applied, and whose decisions it has not.</summary>
/// <remarks>Such a transaction may have committed, and its client may have the reply. So plain reads of these keys wait.</remarks>
internal sealed class PreparedKeys(LogTails tails)
{
    // By slot: the entry with the prepare, when it was applied, and the hashes of its keys.
    private readonly OrderedDictionary<StoreKey, (long Index, TimeSpan At, ulong[] Hashes)> _bySlot = [];

    /// <summary>The hashes of the keys that a write prepares; none unless it fills a slot with a prepare.</summary>
    public static ulong[] HashesOf(StoreKey key, ReadOnlyMemory<byte> stored) =>
        key.IsDecision && SiblingSetCodec.TryReadLone(stored, out ReadOnlyMemory<byte> payload, out _)
        && PrepareRecord.Decode(payload) is { State: PrepareState.Prepared } record && EntryBody.Decode(record.Writes) is { } body
            ? Array.ConvertAll(body.Writes, static write => write.Key.Hash)
            : [];

    /// <summary>Reads the slots at an opening and after a snapshot. They are few, so it may wait for the disk.</summary>
    /// <param name="applied">The index that the state includes.</param>
    public void Load(IActorContext context, Group group, int partitions, long applied)
    {
        // A key that stays prepared is counted throughout, because other event loops read the count meanwhile.
        ulong[] before = [.. _bySlot.SelectMany(static one => one.Value.Hashes)];
        _bySlot.Clear();

        // The first slot of a large prepare is applied last, so the slots may have one gap.
        for (int slot = 0, empty = 0; slot < PrepareRecord.SlotsMax && empty < 2; slot++)
        {
            StoreKey key = PrepareRecord.KeyOf(slot, group.Partitions[0], partitions);
            if (context.Store.Read(key, StoreSpace.Objects, out ReadOnlyMemory<byte> stored) == StoreOutcome.Done && stored.IsEmpty)
                empty++;
            OnApplied(new KeyWrite(key, stored, Includes: 0), applied, context.Now);
        }

        Count(before, -1);
    }

    /// <param name="write">That of a slot.</param>
    public void OnApplied(in KeyWrite write, long index, TimeSpan now)
    {
        ulong[] hashes = HashesOf(write.Key, write.Object);
        Count(hashes, 1);
        if (_bySlot.Remove(write.Key, out (long, TimeSpan, ulong[] Hashes) before))
            Count(before.Hashes, -1);
        if (hashes.Length > 0)
            _bySlot.Add(StoreKey.OfStored(write.Key.Bytes.ToArray()), (index, now, hashes));
    }

    public void Clear()
    {
        foreach ((_, (_, _, ulong[] hashes)) in _bySlot)
            Count(hashes, -1);
        _bySlot.Clear();
    }

    /// <param name="key">Null for any key.</param>
    /// <param name="lastIndex">Later prepares do not count.</param>
    /// <param name="since">Nor do those that were applied before this time.</param>
    public bool Has(StoreKey? key, long lastIndex, TimeSpan since)
    {
        foreach ((_, (long index, TimeSpan at, ulong[] hashes)) in _bySlot)
        {
            if (index <= lastIndex && at >= since && (key is null || hashes.AsSpan().Contains(key.Hash)))
                return true;
        }

        return false;
    }

    private void Count(ulong[] hashes, int change)
    {
        foreach (ulong hash in hashes)
            tails.Count(hash, change);
    }
}
