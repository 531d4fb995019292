using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A reply with several long arrays in it, as a row of items of which a <see cref="Walk"/> reads one window at a time.</summary>
internal sealed class NestedReply(KeyState key)
{
    private readonly List<(int Count, Func<int, int, IEnumerable<Reply>> Read)> _sections = [];

    /// <summary>The number of items. A header is an item too.</summary>
    public int Count { get; private set; }

    /// <summary>Adds replies or headers as one item.</summary>
    public void Add(params Reply[] replies) => Add(1, (_, _) => replies);

    /// <summary>Begins a map with its first names and values.</summary>
    /// <param name="laterPairs">So many more follow.</param>
    public void BeginMap(Reply[] first, int laterPairs)
    {
        int pairs = (first.Length / 2) + laterPairs;
        Add([key.Resp.IsThree ? Reply.Header('%', pairs) : Reply.Header('*', 2 * pairs), .. first]);
    }

    /// <summary>Adds a name and an array to a map.</summary>
    /// <param name="read">Reads so many elements from an index on.</param>
    public void AddArray(string name, int count, Func<int, int, IEnumerable<Reply>> read)
    {
        Add(name, Reply.Header('*', count));
        Add(count, read);
    }

    /// <summary>The bytes of some adjacent items. Those of all items in a row are the reply.</summary>
    /// <exception cref="RedisException">They are too large.</exception>
    public Reply Read(int skipped, int taken)
    {
        (List<Reply> items, long bytes, int start) = ([], 0, 0);
        foreach ((int count, var read) in _sections)
        {
            (int first, int end) = (Math.Max(start, skipped), Math.Min(start + count, skipped + taken));
            foreach (Reply item in first < end ? read(first - start, end - first) : [])
            {
                key.RequireReplySize(bytes += item.Bytes.Length);
                items.Add(item);
            }

            start += count;
        }

        return Reply.Join(items);
    }

    private void Add(int count, Func<int, int, IEnumerable<Reply>> read)
    {
        _sections.Add((count, read));
        Count += count;
    }
}
