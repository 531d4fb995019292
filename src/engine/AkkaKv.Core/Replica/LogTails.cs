using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>The entries of one log that a member has, and has not merged into its replicas.</summary>
internal interface ILogTail
{
    /// <summary>No write with this ballot or an earlier one is merged again, also after a restart. Any event loop may read it.</summary>
    ulong MarkedBallot { get; }

    /// <param name="key">Null for any key.</param>
    /// <param name="since">Prepares and a tail that have been undecided since before this time do not count.</param>
    /// <returns>The last entry that may still change the key, by itself or by its prepare; 0 for none.</returns>
    long LastIndexOf(StoreKey? key, TimeSpan since);

    /// <summary>True when the entries up to an index are merged or dropped, and their prepares of a key are decided.</summary>
    bool HasPassed(StoreKey? key, long index, TimeSpan since);
}

/// <summary>A replica has a request whose key its logs may be about to change. It gets a <see cref="TailPassed"/>.</summary>
/// <param name="Key">Null for any key.</param>
/// <param name="Replica">Or the node's history, which waits for the logs of all partitions.</param>
internal sealed record TailWaitRequest(Message Request, StoreKey? Key, Address Replica) : Message;

/// <summary>A request has waited for the entries that its replica lacked at its arrival.</summary>
/// <param name="IsLate">These entries are still undecided.</param>
internal sealed record TailPassed(Message Request, bool IsLate) : Message;

/// <summary>Tells the replicas of a node what its logs are about to write.</summary>
/// <remarks>
/// Without it a plain read could miss an acknowledged write:
/// 1. The leader and one follower store an entry, and its client gets the reply.
/// 2. A read asks the two followers. One lacks the entry, and the other does not know yet that it is committed.
/// <para>
/// Only the event loop of the logs changes this object, and all loops read it. Invariant: a key is counted from before its member
/// reports the entry as stored, until the key's replica has merged it.
/// </para>
/// </remarks>
/// <param name="hasLogs">The directory may have logs from an earlier process.</param>
internal sealed class LogTails(int partitions, bool hasLogs)
{
    /// <summary>How long a read waits at most. It is longer than an election takes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    // A counting Bloom filter with one hash. A busy node has about a thousand keys in its tails.
    private readonly int[] _counts = new int[1 << 15];

    // An array is replaced, and never changed.
    private readonly ILogTail[]?[] _byPartition = new ILogTail[]?[partitions];
    private volatile int _total;
    private volatile bool _isLoading = hasLogs;

    /// <summary>The node has not read the tails of its logs yet. So any key may be about to change.</summary>
    public bool IsLoading { get => _isLoading; set => _isLoading = value; }

    /// <summary>Only for the event loop of the logs.</summary>
    public List<ILogTail> All { get; } = [];

    public ILogTail[] Of(int partition) => Volatile.Read(ref _byPartition[partition]) ?? [];

    /// <summary>False when no tail and no undecided prepare has the key. True may be wrong.</summary>
    /// <param name="key">Null for any key.</param>
    public bool MayChange(StoreKey? key) => _isLoading || (_total > 0 && (key is null || Volatile.Read(ref CountOf(key.Hash)) > 0));

    /// <summary>False while an earlier entry could bring back the value that a tombstone with this ballot has replaced.</summary>
    public bool MayReap(int partition, ulong ballot) => ballot == 0
        || (!_isLoading && Of(partition) is var tails && (tails is [] || Array.Exists(tails, tail => tail.MarkedBallot >= ballot)));

    public void Add(ILogTail tail, int[] partitions)
    {
        All.Add(tail);
        foreach (int partition in partitions)
            Volatile.Write(ref _byPartition[partition], [.. Of(partition), tail]);
    }

    public void Remove(ILogTail tail, int[] partitions)
    {
        All.Remove(tail);
        foreach (int partition in partitions)
            Volatile.Write(ref _byPartition[partition], Array.FindAll(Of(partition), other => other != tail));
    }

    /// <param name="change">1 when a write of the key has begun to wait, and −1 when it has ended.</param>
    public void Count(ulong keyHash, int change)
    {
        ref int count = ref CountOf(keyHash);
        Invariant.Require(count + change >= 0, "a write leaves a tail once", keyHash);
        Volatile.Write(ref count, count + change);
        _total += change;
    }

    // The upper bits of a hash choose its partition.
    private ref int CountOf(ulong keyHash) => ref _counts[(int)keyHash & (_counts.Length - 1)];
}
