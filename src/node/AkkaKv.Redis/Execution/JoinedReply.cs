using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Execution;

/// <summary>Makes one array, set or map from the replies of a command's pieces.</summary>
internal sealed class JoinedReply
{
    private readonly List<Reply> _bodies = [];
    private char _type = '*';
    private long _items;

    public long Bytes { get; private set; }

    /// <returns>The number of its items.</returns>
    public long Add(Reply part)
    {
        long items = part.Number;
        _bodies.Add(part.Rest);
        (_type, _items, Bytes) = (part.Type, _items + items, Bytes + _bodies[^1].Bytes.Length);
        return items;
    }

    public Reply ToReply() => Reply.Join([Reply.Header(_type, _items), .. _bodies]);
}
