namespace AkkaKv.Core.Ordering;

/// <summary>Reuses objects. The handler that ends one may still use it, so it is free only after <see cref="Recycle"/>.</summary>
internal sealed class Pool<T>(Func<T> make, Action<T> clear)
{
    private const int FreeMax = 1024;

    private readonly Stack<T> _free = new();
    private readonly Stack<T> _ended = new();

    public T Take() => _free.TryPop(out T? free) ? free : make();

    public void End(T used) => _ended.Push(used);

    public void Recycle()
    {
        while (_ended.TryPop(out T? used))
        {
            clear(used);
            if (_free.Count < FreeMax)
                _free.Push(used);
        }
    }
}
