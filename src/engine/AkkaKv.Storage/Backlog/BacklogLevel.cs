namespace AkkaKv.Storage.Backlog;

/// <summary>A sorted sequence of chunks with at most one entry for a key. Keys with the same hash may span several chunks.</summary>
internal sealed class BacklogLevel(BacklogFile file, BacklogOptions options)
{
    private readonly List<BacklogChunk> _chunks = [];

    // Sweeps and repairs look keys up in the order of their hashes, so they mostly need the block of the last lookup.
    private byte[] _block = new byte[options.BlockBytes];
    private (int Slot, int Block)? _cached;

    public int Count => _chunks.Count;

    /// <summary>The hash from which the next chunk moves down, so that all take turns.</summary>
    public ulong Cursor { get; set; }

    public BacklogChunk this[int place] => _chunks[place];

    /// <summary>The place of the first chunk that ends at this hash or later.</summary>
    public int Seek(ulong hash)
    {
        (int low, int high) = (0, _chunks.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _chunks[middle].LastHash < hash ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public int PlaceOf(int slot) => _chunks.FindIndex(chunk => chunk.Slot == slot);

    public IEnumerable<BacklogChunk> Overlapping(ulong firstHash, ulong lastHash)
    {
        for (int place = Seek(firstHash); place < _chunks.Count && _chunks[place].FirstHash <= lastHash; place++)
            yield return _chunks[place];
    }

    /// <returns>A view that is valid until the next lookup; null when the level has no entry of the key.</returns>
    public BacklogEntry? Find(ReadOnlySpan<byte> key, ulong hash)
    {
        for (int place = Seek(hash); place < _chunks.Count && _chunks[place].FirstHash <= hash; place++)
        {
            if (_chunks[place].MayHave(hash) && FindIn(_chunks[place], key, hash) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>Frees some adjacent chunks, and puts others in their place.</summary>
    public void Replace(int first, int count, List<BacklogChunk> chunks)
    {
        for (int place = first; place < first + count; place++)
            file.Free(_chunks[place]);
        _chunks.RemoveRange(first, count);
        _chunks.InsertRange(first, chunks);
        _cached = null;
    }

    private BacklogEntry? FindIn(in BacklogChunk chunk, ReadOnlySpan<byte> key, ulong hash)
    {
        for ((int low, int high) = chunk.BlocksOf(hash); low <= high;)
        {
            int block = (low + high) / 2;
            (int at, int end) = (BacklogFile.BlockHeaderBytes, Load(chunk, block));
            while (at < end && new BacklogEntry(_block, at) is var entry)
            {
                int order = entry.Hash != hash ? entry.Hash.CompareTo(hash) : entry.Key.SequenceCompareTo(key);
                if (order == 0)
                    return entry;
                if (order > 0)
                    break;
                at += entry.Bytes;
            }

            if (at > BacklogFile.BlockHeaderBytes && at < end)
                return null;
            (low, high) = at == end ? (block + 1, high) : (low, block - 1);
        }

        return null;
    }

    private int Load(in BacklogChunk chunk, int block)
    {
        if (_cached != (chunk.Slot, block))
        {
            _cached = null;
            int bytes = options.BlockBytesOf(chunk.IsWide);
            _block = _block.Length < bytes ? new byte[bytes] : _block;
            file.ReadBlocks(chunk, block, _block.AsSpan(0, bytes));
            _cached = (chunk.Slot, block);
        }

        return BacklogFile.LengthOf(_block);
    }
}
