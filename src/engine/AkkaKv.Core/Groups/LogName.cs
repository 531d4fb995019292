using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Groups;

/// <summary>Names a log among those of one store.</summary>
/// <remarks>
/// The key of a record is that of a page in partition 0, so all logs belong to the first event loop. Its name has the epoch, the log's
/// first partition and the entry's index, in 8 bytes each.
/// </remarks>
/// <param name="Epoch">The generation of the log. Each change of the members begins two.</param>
/// <param name="FirstPartition">The top 16 bits of the first hash of its first partition.</param>
public readonly record struct LogName(ulong Epoch, ushort FirstPartition)
{
    /// <summary>No entry has this index, so the key of the <see cref="HeadRecord"/> takes it.</summary>
    public const long HeadIndex = 0;

    public static (LogName Log, long Index) Of(StoreKey key)
    {
        var reader = new ByteReader(key.Name);
        (_, ulong epoch, ulong partition, ulong index) = (reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.UInt64());
        Invariant.Require(reader.IsComplete, "the space of entries has only the keys of logs", key);
        return (new LogName(epoch, (ushort)partition), (long)index);
    }

    public StoreKey KeyOf(long index)
    {
        Span<byte> name = stackalloc byte[3 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(name, Epoch);
        BinaryPrimitives.WriteUInt64LittleEndian(name[sizeof(ulong)..], FirstPartition);
        BinaryPrimitives.WriteInt64LittleEndian(name[(2 * sizeof(ulong))..], index);
        return StoreKey.OfPage(valueHash: 0, name);
    }
}
