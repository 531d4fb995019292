namespace AkkaKv.Api.Buckets;

/// <summary>Lets a JSON serializer keep unknown members when a program's own serializer wraps it, for example to compress.</summary>
/// <remarks>
/// The wrapper reads each stored value again, and then writes the new one. Both calls are synchronous, so the inner serializer finds this
/// object on its thread. It notes the JSON of its reads, and gets that back for its write.
/// </remarks>
internal sealed class WrappedRewrite(EntryKey key)
{
    [ThreadStatic]
    private static WrappedRewrite? _current;

    // By type, because a wrapper may make a new serializer for each call.
    private readonly List<(Type Type, int Source, ReadOnlyMemory<byte> Json)> _reads = [];
    private readonly HashSet<Type> _written = [];
    private int? _source;

    /// <summary>Null unless a wrapper runs on this thread.</summary>
    public static WrappedRewrite? Current => _current;

    public EntryKey Key => key;

    public ReadOnlyMemory<byte> Run<T>(IValueSerializer<T> wrapper, T value, IReadOnlyList<ReadOnlyMemory<byte>> stored) => With(this, () =>
    {
        for (_source = 0; _source < stored.Count; _source++)
            TryRead(wrapper, stored[_source.Value]);
        _source = null;
        return wrapper.Serialize(value);
    });

    /// <summary>Runs the inner serializer's own work, whose reads are not those of the wrapper.</summary>
    public static ReadOnlyMemory<byte> Outside(Func<ReadOnlyMemory<byte>> work) => With(null, work);

    public void OnRead(Type type, ReadOnlyMemory<byte> json)
    {
        if (_source is { } source)
            _reads.Add((type, source, json.ToArray()));
    }

    /// <summary>The JSON from which a value of this type was read.</summary>
    /// <returns>It is not clear if the wrapper reads or writes several such values for one of its own.</returns>
    public (ReadOnlyMemory<byte>[] Read, bool IsClear) OnWrite(Type type)
    {
        var own = _reads.FindAll(read => read.Type == type && _source is null);
        bool isClear = own is [] || (_written.Add(type) && own.DistinctBy(static read => read.Source).Count() == own.Count);
        return ([.. own.Select(static read => read.Json)], isClear);
    }

    private static ReadOnlyMemory<byte> With(WrappedRewrite? current, Func<ReadOnlyMemory<byte>> work)
    {
        (WrappedRewrite? outer, _current) = (_current, current);
        try
        {
            return work();
        }
        finally
        {
            _current = outer;
        }
    }

    private void TryRead<T>(IValueSerializer<T> wrapper, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            _ = wrapper.Deserialize(bytes);
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            // An unreadable entry is replaced on purpose.
            _reads.RemoveAll(read => read.Source == _source);
        }
    }
}
