using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// The hashes of a partition, and places among them as cursors. A place is half of the distance from the first hash, so every
/// place of the largest partition is a non-negative number; two neighbouring hashes share one. All keys before a cursor are done.
/// </summary>
internal readonly record struct PartitionRange(ulong First, ulong Last)
{
    public static PartitionRange Of(int partition, int partitions) =>
        new(Token.FirstOf(partition, partitions).Value, Token.LastOf(partition, partitions).Value);

    public bool Has(long cursor) => cursor >= 0 && (ulong)cursor <= (Last - First) >> 1;

    public ulong HashAt(long cursor) => First + ((ulong)cursor << 1);

    public long CursorOf(StoreKey key) => (long)((key.Hash - First) >> 1);
}
