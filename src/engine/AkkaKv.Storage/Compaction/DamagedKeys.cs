using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Finds the keys whose newest records are damaged. It searches the indexes: the key in such a record may be wrong.</summary>
internal sealed class DamagedKeys(FileCheck check, int loops)
{
    // A loop needs less than a millisecond for so many.
    private const int EntriesPerStep = 32 * 1024;

    // Replicas heal a few keys at a time. The next search finds the others.
    private const int KeysPerLoopMax = 1024;

    private readonly List<DamagedKey>[] _found = [.. Enumerable.Range(0, loops).Select(static _ => new List<DamagedKey>())];
    private readonly long[] _counts = new long[loops];
    private volatile bool _hasMore;
    private volatile bool _hasBacklog;

    /// <summary>The number of all damaged keys.</summary>
    public long Count => _counts.Sum();

    /// <summary>The first damaged keys of each loop.</summary>
    public IEnumerable<DamagedKey> Found => _found.SelectMany(static keys => keys);

    public IEnumerable<CompactionStep> Steps()
    {
        for (int first = 0; first == 0 || _hasMore; first += EntriesPerStep)
        {
            _hasMore = false;
            yield return new CompactionStep(OnLoops: (loop, index) =>
            {
                Search(loop, index, StoreSpace.Objects, first);
                Search(loop, index, StoreSpace.Hints, first);
                Search(loop, index, StoreSpace.Pages, first);
                Search(loop, index, StoreSpace.Entries, first);
            });
        }

        // The backlogs come last, because an entry that keeps its record moves only in their direction.
        StoreSpace[] withBacklogs = _hasBacklog ? [StoreSpace.Objects, StoreSpace.Hints, StoreSpace.Pages] : [];
        foreach (StoreSpace space in withBacklogs)
        {
            ulong?[] next = [.. Enumerable.Repeat<ulong?>(0, loops)];
            while (Array.Exists(next, static hash => hash is not null))
                yield return new CompactionStep(OnLoops: (loop, index) => next[loop] = SearchBacklog(loop, index, space, next[loop]));
        }
    }

    private void Search(int loop, LoopIndex index, StoreSpace space, int first)
    {
        if (index.Of(space).Visit(first, EntriesPerStep, (key, at) => Examine(loop, space, key, at)))
            _hasMore = true;
        if (index.Of(space).Backlog is { Count: > 0 })
            _hasBacklog = true;
    }

    /// <returns>The hash at which it continues; null at the end.</returns>
    private ulong? SearchBacklog(int loop, LoopIndex index, StoreSpace space, ulong? firstHash)
    {
        (int examined, ulong previous) = (0, 0);
        foreach (BacklogEntry entry in firstHash is { } first ? index.Of(space).Backlog!.Scan(first, ulong.MaxValue) : [])
        {
            if (++examined > EntriesPerStep / 4 && entry.Hash != previous)
                return entry.Hash;
            Examine(loop, space, entry.Key, entry.Record.At);
            previous = entry.Hash;
        }

        return null;
    }

    private void Examine(int loop, StoreSpace space, ReadOnlySpan<byte> key, LogPosition at)
    {
        if (check.IsDamaged(at) && ++_counts[loop] <= KeysPerLoopMax)
            _found[loop].Add(DamagedKey.Of(StoreKey.OfStored(key.ToArray()), space, at));
    }
}

/// <summary>A key whose newest record is damaged.</summary>
internal readonly record struct DamagedKey(StoreKey Key, StoreSpace Space, LogPosition At)
{
    /// <summary>A damaged patch is healed with its object.</summary>
    public static DamagedKey Of(StoreKey key, StoreSpace space, LogPosition at) =>
        ObjectPatches.IsPatch(key.Bytes.Span) ? new(PageKeys.OwnerOf(key), StoreSpace.Objects, at) : new(key, space, at);
}
