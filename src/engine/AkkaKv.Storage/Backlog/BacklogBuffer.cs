using System.Runtime.InteropServices;

namespace AkkaKv.Storage.Backlog;

/// <summary>The newest entries of a table, which are not in its file yet.</summary>
internal sealed class BacklogBuffer
{
    // The header of an entry's array, and its place in the set.
    private const int OverheadBytes = 64;

    private HashSet<BacklogEntry> _entries = new(SameKey.Instance);

    public int Count => _entries.Count;

    public long Bytes { get; private set; }

    public BacklogEntry? Find(ReadOnlySpan<byte> key, ulong hash) =>
        _entries.GetAlternateLookup<HashedKey>().TryGetValue(new HashedKey(key, hash), out BacklogEntry found) ? found : null;

    /// <summary>Replaces the key's entry by the rule of <see cref="BacklogEntry.Merge"/>.</summary>
    public void Put(BacklogEntry entry)
    {
        if (_entries.TryGetValue(entry, out BacklogEntry older) && _entries.Remove(older))
            (entry, Bytes) = (entry with { Shadows = older.Shadows }, Bytes - older.Bytes - OverheadBytes);
        if ((!entry.IsRemoval || entry.Shadows) && _entries.Add(entry))
            Bytes += entry.Bytes + OverheadBytes;
    }

    public List<BacklogEntry> Sorted(ulong firstHash, ulong lastHash)
    {
        List<BacklogEntry> found = [];
        foreach (BacklogEntry entry in _entries)
        {
            if (entry.Hash >= firstHash && entry.Hash <= lastHash)
                found.Add(entry);
        }

        // Plain numbers sort several times faster than entries, and hashes are rarely equal.
        ulong[] hashes = [.. found.Select(static entry => entry.Hash)];
        hashes.AsSpan().Sort(CollectionsMarshal.AsSpan(found));
        for (int at = 1; at < hashes.Length; at++)
        {
            if (hashes[at] != hashes[at - 1])
                continue;
            found.Sort(BacklogEntry.Compare);
            break;
        }

        return found;
    }

    /// <param name="capacityMax">A larger set is released.</param>
    public void Clear(int capacityMax)
    {
        _entries.Clear();
        (_entries, Bytes) = (_entries.Capacity > capacityMax ? new(SameKey.Instance) : _entries, 0);
    }

    private readonly ref struct HashedKey(ReadOnlySpan<byte> key, ulong hash)
    {
        public ReadOnlySpan<byte> Key { get; } = key;

        public ulong Hash => hash;
    }

    private sealed class SameKey : IEqualityComparer<BacklogEntry>, IAlternateEqualityComparer<HashedKey, BacklogEntry>
    {
        public static readonly SameKey Instance = new();

        public bool Equals(BacklogEntry x, BacklogEntry y) => BacklogEntry.Compare(x, y) == 0;

        public bool Equals(HashedKey alternate, BacklogEntry other) => alternate.Key.SequenceEqual(other.Key);

        public int GetHashCode(BacklogEntry obj) => obj.Hash.GetHashCode();

        public int GetHashCode(HashedKey alternate) => alternate.Hash.GetHashCode();

        public BacklogEntry Create(HashedKey alternate) => BacklogEntry.Of(alternate.Key, alternate.Hash, default);
    }
}
