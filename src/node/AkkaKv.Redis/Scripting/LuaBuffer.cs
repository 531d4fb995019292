namespace AkkaKv.Redis.Scripting;

/// <summary>A list for the work of one host function. Its memory counts as that of the script.</summary>
internal sealed unsafe class LuaBuffer<T>(LuaLimits limits) : IDisposable
    where T : unmanaged
{
    private const int CapacityMin = 256;
    private const int KeptBytesMax = 32 << 10;

    private T* _items;
    private int _capacity;

    public int Count { get; private set; }

    /// <summary>Valid until the next addition.</summary>
    public Span<T> Items => new(_items, Count);

    public void Add(LuaStack lua, T item) => Extend(lua, 1)[0] = item;

    public void Add(LuaStack lua, ReadOnlySpan<T> items) => items.CopyTo(Extend(lua, items.Length));

    public void Truncate(int count) => Count = Math.Min(Count, count);

    public void Clear()
    {
        Count = 0;
        if (_capacity > KeptBytesMax / sizeof(T))
            Resize(0);
    }

    public void Dispose() => Resize(Count = 0);

    private Span<T> Extend(LuaStack lua, int count)
    {
        if (count > _capacity - Count)
            Grow(lua, count);
        Count += count;
        return new(_items + Count - count, count);
    }

    private void Grow(LuaStack lua, int count)
    {
        int capacity = checked(Count + count + Math.Max(CapacityMin, Count / 2));
        limits.Require(lua, (long)(capacity - _capacity) * sizeof(T));
        Resize(capacity);
    }

    private void Resize(int capacity)
    {
        _items = (T*)limits.Heap.Resize((nint)_items, (nuint)_capacity * (nuint)sizeof(T), (nuint)capacity * (nuint)sizeof(T));
        _capacity = capacity;
    }
}
