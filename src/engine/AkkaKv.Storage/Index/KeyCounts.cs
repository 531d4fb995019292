using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Storage.Index;

/// <summary>The objects of an index that are no keys of users, in memory and in the backlog.</summary>
internal sealed class KeyCounts(int partitions)
{
    private readonly DeadCount[] _byPartition = new DeadCount[partitions];
    private long _dead;
    private long _system;

    /// <summary>Safe to read from any thread, as is <see cref="System"/>.</summary>
    public long Dead => Volatile.Read(ref _dead);

    /// <summary>The cluster's own records, without the dead ones.</summary>
    public long System => Volatile.Read(ref _system);

    public DeadCount DeadIn(ulong hash) => _byPartition[new Token(hash).PartitionIn(partitions)];

    /// <param name="times">1 adds the key, and −1 subtracts it.</param>
    public void Add(ReadOnlySpan<byte> key, uint hashTop, bool isDead, int times)
    {
        if (isDead)
        {
            ref DeadCount count = ref _byPartition[new Token((ulong)hashTop << 32).PartitionIn(partitions)];
            ulong digest = unchecked(count.Digest + ((ulong)times * hashTop));
            count = new DeadCount(count.Keys + times, count.Deaths + Math.Max(0, times), digest);
            Volatile.Write(ref _dead, _dead + times);
        }
        else if (StoreKey.IsOfSystem(key))
        {
            Volatile.Write(ref _system, _system + times);
        }
    }
}
