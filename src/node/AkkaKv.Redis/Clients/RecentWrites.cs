using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Tells in constant memory whether a key may have been written since some moment. Keys with one hash count as one.</summary>
internal sealed class RecentWrites
{
    private const int SlotCount = 1 << 14;

    private long _allWrittenAt;

    /// <summary>Counts the writes.</summary>
    public long Now { get; private set; }

    // Each has its latest write, the connection of that, and the latest write of any other connection.
    private (long At, long Connection, long OtherAt)[] Slots => field ??= new (long, long, long)[SlotCount];

    /// <param name="connection">0 for an unknown one.</param>
    public void Add(byte[] key, long connection)
    {
        ref var slot = ref Slots[IndexOf(key)];
        slot = (++Now, connection, slot.Connection == connection ? slot.OtherAt : slot.At);
    }

    public void AddAll() => _allWrittenAt = ++Now;

    public bool MayHave(byte[] key, long since, long exceptConnection)
    {
        (long at, long connection, long otherAt) = Slots[IndexOf(key)];
        return Math.Max(_allWrittenAt, connection == exceptConnection ? otherAt : at) > since;
    }

    private static int IndexOf(byte[] key) => BytesComparer.Instance.GetHashCode(key) & (SlotCount - 1);
}
