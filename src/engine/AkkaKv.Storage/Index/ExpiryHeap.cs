namespace AkkaKv.Storage.Index;

/// <summary>The numbers of some index entries, with the earliest expiry first. A write changes the time of its entry in place.</summary>
/// <remarks>Invariant: no item expires before its parent, and each number in the heap has its place plus 1 in the places.</remarks>
internal sealed class ExpiryHeap
{
    private const int ItemBytes = 16;

    private readonly List<(long Millis, int Number)> _items = [];
    private readonly List<int> _places = [];

    public long MemoryBytes => ((long)_items.Count * ItemBytes) + ((long)_places.Count * sizeof(int));

    /// <returns>The entry that expires first, if it does by this time; else null.</returns>
    public int? FirstBy(long millis) => _items is [var first, ..] && first.Millis <= millis ? first.Number : null;

    public void Set(int number, long millis)
    {
        while (_places.Count <= number)
            _places.Add(0);
        if (_places[number] == 0)
        {
            _items.Add(default);
            _places[number] = _items.Count;
        }

        Settle((millis, number), _places[number] - 1);
    }

    public void Remove(int number)
    {
        if (number >= _places.Count || _places[number] == 0)
            return;
        (int place, (long, int) last) = (_places[number] - 1, _items[^1]);
        _items.RemoveAt(_items.Count - 1);
        _places[number] = 0;
        if (place < _items.Count)
            Settle(last, place);
    }

    // Moves the hole up or down to where the item belongs.
    private void Settle((long Millis, int Number) item, int hole)
    {
        for (; hole > 0 && _items[(hole - 1) / 2].Millis > item.Millis; hole = (hole - 1) / 2)
            Put(_items[(hole - 1) / 2], hole);
        for (int child = (2 * hole) + 1; child < _items.Count; (hole, child) = (child, (2 * child) + 1))
        {
            child += child + 1 < _items.Count && _items[child + 1].Millis < _items[child].Millis ? 1 : 0;
            if (_items[child].Millis >= item.Millis)
                break;
            Put(_items[child], hole);
        }

        Put(item, hole);
    }

    private void Put((long Millis, int Number) item, int place) => (_items[place], _places[item.Number]) = (item, place + 1);
}
