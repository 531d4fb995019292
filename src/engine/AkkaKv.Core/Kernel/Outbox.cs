namespace AkkaKv.Core.Kernel;

/// <summary>Gathers the items of one turn by their receiver, so that each receiver gets one message.</summary>
/// <param name="send">Sends the items of one message, in the order in which they were added.</param>
internal sealed class Outbox<TItem>(Action<IActorContext, Address, TItem[]> send)
{
    // A larger message would take the bulk connection.
    private const int BytesMax = 48 << 10;
    private const int ItemOverheadBytes = 32;

    // Those past the count are empty, and kept for their lists.
    private readonly List<Group> _groups = [];
    private int _count;

    public bool IsEmpty => _count == 0;

    /// <param name="bytes">Of its keys and values.</param>
    public void Add(Address to, in TItem item, int bytes = 0)
    {
        int at = _count - 1;
        while (at >= 0 && _groups[at].To != to)
            at--;
        Group group = at >= 0 && _groups[at].Bytes < BytesMax ? _groups[at] : Open(to);
        group.Items.Add(item);
        group.Bytes += bytes + ItemOverheadBytes;
    }

    public void Flush(IActorContext context)
    {
        for (int at = 0; at < _count; at++)
        {
            send(context, _groups[at].To, [.. _groups[at].Items]);
            _groups[at].Items.Clear();
        }

        _count = 0;
    }

    private Group Open(Address to)
    {
        if (_count == _groups.Count)
            _groups.Add(new Group());
        (_groups[_count].To, _groups[_count].Bytes) = (to, 0);
        return _groups[_count++];
    }

    private sealed class Group
    {
        public List<TItem> Items { get; } = [];

        public Address To { get; set; }

        public int Bytes { get; set; }
    }
}

/// <summary>Follows the messages that wait in its event loop, so an outbox has gathered their items when it arrives.</summary>
internal sealed record OutboxDue : Message
{
    public static OutboxDue Instance { get; } = new();
}
