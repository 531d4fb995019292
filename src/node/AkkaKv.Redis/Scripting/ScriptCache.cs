namespace AkkaKv.Redis.Scripting;

/// <summary>The scripts that this node has compiled, by SHA-1.</summary>
/// <remarks>
/// When it is full, the least recently used script goes. Those of EVAL go before those of SCRIPT LOAD, so that a client that generates
/// scripts does not displace those of a client that loads them once.
/// </remarks>
internal sealed class ScriptCache(long bytesMax = 32 << 20)
{
    private const int OverheadBytes = 512;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, LinkedListNode<Script>> _bySha = new(StringComparer.Ordinal);
    private readonly LinkedList<Script> _evaluated = [];
    private readonly LinkedList<Script> _loaded = [];

    public int Count => _bySha.Count;

    public long Bytes { get; private set; }

    public Script? Find(string sha)
    {
        lock (_lock)
        {
            if (_bySha.TryGetValue(sha, out LinkedListNode<Script>? entry))
                MoveToEnd(entry, entry.List!);
            return entry?.Value;
        }
    }

    public void Add(Script script, bool isLoaded)
    {
        lock (_lock)
        {
            if (!_bySha.TryGetValue(script.Sha, out LinkedListNode<Script>? entry))
            {
                Bytes += BytesOf(script);
                while (Bytes > bytesMax && (_evaluated.First ?? _loaded.First) is { } oldest)
                    Remove(oldest);
                _bySha[script.Sha] = entry = new(script);
            }

            MoveToEnd(entry, isLoaded ? _loaded : entry.List ?? _evaluated);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            while ((_evaluated.First ?? _loaded.First) is { } entry)
                Remove(entry);
        }
    }

    private static long BytesOf(Script script) => script.Source.Length + OverheadBytes;

    private static void MoveToEnd(LinkedListNode<Script> entry, LinkedList<Script> list)
    {
        entry.List?.Remove(entry);
        list.AddLast(entry);
    }

    private void Remove(LinkedListNode<Script> entry)
    {
        entry.List!.Remove(entry);
        _bySha.Remove(entry.Value.Sha);
        Bytes -= BytesOf(entry.Value);
    }
}
