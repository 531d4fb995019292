using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The keys of one bucket and partition, from the least recently used one to the most recent.</summary>
internal sealed class UseList(int id)
{
    public int Id => id;

    public int Oldest { get; set; } = UseLists.None;

    public int Newest { get; set; } = UseLists.None;

    public TrackedSize Size { get; set; }

    /// <summary>The part of the size whose values may have expired.</summary>
    public long DoubtedBytes { get; set; }
}

/// <summary>Doubly linked lists through the numbers of an index's entries. Only chunks with a linked entry take memory.</summary>
/// <remarks>Invariant: the stamps rise along each list, so the oldest entries of several lists can be merged.</remarks>
internal sealed class UseLists
{
    public const int None = -1;

    private const int LinksPerChunk = 512;
    private const int LinkBytes = 24;

    // The values of Link.List that name no list.
    private const int Unlinked = 0;
    private const int Taken = 1;

    private readonly List<Link[]?> _chunks = [];
    private readonly List<UseList?> _lists = [null, null];
    private readonly Stack<int> _freeIds = new();
    private readonly HashSet<int> _doubted = [];
    private long _newestStamp;
    private long _oldestStamp;
    private long _bytes;

    public long MemoryBytes { get; private set; }

    public long Keys { get; private set; }

    /// <summary>The size of all linked entries. Safe to read from any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public UseList Open()
    {
        if (!_freeIds.TryPop(out int id))
        {
            id = _lists.Count;
            _lists.Add(null);
        }

        return _lists[id] = new UseList(id);
    }

    public void Close(UseList list)
    {
        Invariant.Require(list.Size.Keys == 0, "a list is empty when it is closed", list.Size.Keys);
        _lists[list.Id] = null;
        _freeIds.Push(list.Id);
    }

    /// <returns>Null for an entry that is in no list.</returns>
    public UseList? ListOf(int number) => _lists[ListIdOf(number)];

    public bool IsTaken(int number) => ListIdOf(number) == Taken;

    public long StampOf(int number) => At(number).Stamp;

    /// <summary>Moves an entry to one end of a list.</summary>
    public void Add(int number, UseList list, long bytes, bool asOldest = false)
    {
        Remove(number);
        Reserve(number);
        ref Link link = ref At(number);
        link = asOldest ? new Link(None, list.Oldest, --_oldestStamp) : new Link(list.Newest, None, ++_newestStamp);
        (link.List, link.Bytes) = (list.Id, uint.CreateSaturating(bytes));
        Join(list, link.Older, number);
        Join(list, number, link.Newer);
        Count(list, keys: 1, link.Bytes);
    }

    /// <summary>Changes the size of an entry, and leaves it in its place.</summary>
    public void Resize(int number, long bytes)
    {
        if (ListOf(number) is not { } list)
            return;
        EndDoubt(number, list);
        Count(list, keys: 0, uint.CreateSaturating(bytes) - (long)At(number).Bytes);
        At(number).Bytes = uint.CreateSaturating(bytes);
    }

    /// <summary>Counts an entry in <see cref="UseList.DoubtedBytes"/> until it is moved, resized or removed.</summary>
    public void Doubt(int number)
    {
        if (ListOf(number) is { } list && _doubted.Add(number))
            list.DoubtedBytes += At(number).Bytes;
    }

    /// <summary>Removes the oldest entry of a list, and marks it as <see cref="IsTaken"/>.</summary>
    public (int Number, long Bytes) Take(UseList list)
    {
        int number = list.Oldest;
        Remove(number);
        At(number).List = Taken;
        return (number, At(number).Bytes);
    }

    public void Remove(int number)
    {
        if (ListIdOf(number) == Unlinked)
            return;
        ref Link link = ref At(number);
        if (_lists[link.List] is { } list)
        {
            EndDoubt(number, list);
            Join(list, link.Older, link.Newer);
            Count(list, keys: -1, -(long)link.Bytes);
        }

        link.List = Unlinked;
    }

    private void EndDoubt(int number, UseList list)
    {
        if (list.DoubtedBytes == 0 || !_doubted.Remove(number))
            return;
        list.DoubtedBytes -= At(number).Bytes;
        if (_doubted.Count == 0)
            _doubted.TrimExcess();
    }

    private int ListIdOf(int number) =>
        number / LinksPerChunk < _chunks.Count && _chunks[number / LinksPerChunk] is not null ? At(number).List : Unlinked;

    private ref Link At(int number) => ref _chunks[number / LinksPerChunk]![number % LinksPerChunk];

    private void Reserve(int number)
    {
        while (_chunks.Count <= number / LinksPerChunk)
            _chunks.Add(null);
        if (_chunks[number / LinksPerChunk] is not null)
            return;
        _chunks[number / LinksPerChunk] = new Link[LinksPerChunk];
        MemoryBytes += LinksPerChunk * LinkBytes;
    }

    private void Join(UseList list, int older, int newer)
    {
        if (older == None)
            list.Oldest = newer;
        else
            At(older).Newer = newer;
        if (newer == None)
            list.Newest = older;
        else
            At(newer).Older = older;
    }

    private void Count(UseList list, int keys, long bytes)
    {
        list.Size = new TrackedSize(list.Size.Keys + keys, list.Size.Bytes + bytes);
        Keys += keys;
        Volatile.Write(ref _bytes, _bytes + bytes);
    }

    [StructLayout(LayoutKind.Auto)]
    private struct Link(int older, int newer, long stamp)
    {
        public readonly long Stamp = stamp;
        public int Older = older;
        public int Newer = newer;
        public int List;
        public uint Bytes;
    }
}
