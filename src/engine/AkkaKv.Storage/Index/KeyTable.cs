namespace AkkaKv.Storage.Index;

/// <summary>The hash table of a <see cref="KeyIndex"/>, which holds the numbers of its entries.</summary>
/// <remarks>
/// Extendible hashing (Fagin et al. 1979) over the top 32 bits of the hash, in hash order: a bucket holds all keys of one
/// range of hashes, and a full bucket is split into the two halves of its range. Therefore:
/// 1. A partition, being a range of the hash's top bits, is scanned without visiting other keys.
/// 2. The cursor of a scan is a hash: all keys before it were returned. Splits and removals during the scan do not matter.
/// 3. Growth pauses the loop for the time of one bucket, whatever the number of keys.
/// The top 8 bits choose a directory; each directory doubles independently. The bits below choose the bucket, which occupies
/// several directory slots when its range is wider than one slot. Partitions of other loops are wide buckets without
/// entries. Buckets are not merged: an empty one takes 64 bytes.
/// </remarks>
internal sealed class KeyTable(IndexEntries entries)
{
    private const int Directories = 256;
    private const int DirectoryBits = 8;

    // 2^24 buckets hold more keys than an index may have. Beyond that depth a bucket grows instead of splitting: keys
    // crafted to collide cost time for themselves, not memory for all.
    private const int DepthMax = 24;

    // Shared by all indexes for ranges that never held a key; nothing is added to it.
    private static readonly KeyBucket[] Unused = [new KeyBucket(DirectoryBits)];

    private readonly KeyBucket[][] _directories = [.. Enumerable.Repeat(Unused, Directories)];
    private long _bytes;

    /// <summary>Safe to read from any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public KeyBucket BucketOf(uint top)
    {
        KeyBucket[] directory = _directories[top >> (32 - DirectoryBits)];
        return directory[PlaceIn(directory, top)];
    }

    public void Add(int number, uint top)
    {
        if (_directories[top >> (32 - DirectoryBits)] == Unused)
            _directories[top >> (32 - DirectoryBits)] = [new KeyBucket(DirectoryBits)];
        KeyBucket bucket = BucketOf(top);
        while (bucket.IsFull && bucket.Depth < DepthMax)
        {
            Split(bucket, top);
            bucket = BucketOf(top);
        }

        int before = bucket.Bytes;
        bucket.Add(entries, number);
        Grow(bucket.Bytes - before);
    }

    public void Remove(int number, uint top)
    {
        KeyBucket bucket = BucketOf(top);
        int before = bucket.Bytes;
        bucket.Remove(entries, number);
        Grow(bucket.Bytes - before);
    }

    private void Split(KeyBucket bucket, uint top)
    {
        ref KeyBucket[] directory = ref _directories[top >> (32 - DirectoryBits)];
        int length = directory.Length;
        if (length == 1 << (bucket.Depth - DirectoryBits))
            directory = Doubled(directory);
        var halves = new[] { new KeyBucket(bucket.Depth + 1), new KeyBucket(bucket.Depth + 1) };
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is >= 0 and var number)
                halves[(entries[number].HashTop >> (31 - bucket.Depth)) & 1].Add(entries, number);
        }

        int places = directory.Length >> (bucket.Depth - DirectoryBits);
        int first = PlaceIn(directory, top) & -places;
        directory.AsSpan(first, places / 2).Fill(halves[0]);
        directory.AsSpan(first + (places / 2), places / 2).Fill(halves[1]);
        Grow(halves[0].Bytes + halves[1].Bytes - bucket.Bytes + ((directory.Length - length) * sizeof(long)));
    }

    private static KeyBucket[] Doubled(KeyBucket[] directory)
    {
        var doubled = new KeyBucket[2 * directory.Length];
        for (int i = 0; i < doubled.Length; i++)
            doubled[i] = directory[i / 2];
        return doubled;
    }

    // The bits below those that chose the directory, scaled to the directory's length.
    private static int PlaceIn(KeyBucket[] directory, uint top) => (int)(((ulong)(top << DirectoryBits) * (uint)directory.Length) >> 32);

    private void Grow(int bytes)
    {
        if (bytes != 0)
            Volatile.Write(ref _bytes, _bytes + bytes);
    }
}
