namespace AkkaKv.Core.Kernel;

/// <summary>The caches that the actors of one event loop share, one of each type.</summary>
public sealed class SharedObjects(IStoreReader? store)
{
    private readonly List<object> _all = [];

    /// <summary>Null on a host without a store.</summary>
    public IStoreReader? Store => store;

    public T? Find<T>()
        where T : class
    {
        foreach (object one in _all)
        {
            if (one.GetType() == typeof(T))
                return (T)one;
        }

        return null;
    }

    public T Add<T>(T shared)
        where T : class
    {
        _all.Add(shared);
        return shared;
    }
}
