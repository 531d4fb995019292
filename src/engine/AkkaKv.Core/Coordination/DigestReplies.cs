using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// The digests and versions that the owners have sent for one read, and which of these owners were asked again for their object.
/// </summary>
/// <remarks>A mutable part of its read: never copy it.</remarks>
internal struct DigestReplies
{
    private ReplicaReadResponse?[]? _byRank;
    private uint _askedAgain;
    private uint _askedRecently;

    public readonly bool Has(int rank) => _byRank?[rank] is not null;

    public void Add(int rank, int owners, ReplicaReadResponse reply) => (_byRank ??= new ReplicaReadResponse?[owners])[rank] ??= reply;

    /// <summary>The object that an owner's reply describes; empty when the read has not received it.</summary>
    public readonly ReadOnlyMemory<byte> Match(int rank, ReadTally tally) => _byRank![rank]! switch
    {
        { IsFromIndex: true, Digest: { } version } => tally.ObjectOf(version),
        var reply => reply.Digest == StableHash.Of(tally.MergedBytes.Span) ? tally.MergedBytes : default,
    };

    /// <returns>False when the owner was already asked again.</returns>
    public bool TryAskAgain(int rank)
    {
        if ((_askedAgain & (1u << rank)) != 0)
            return false;
        _askedAgain |= 1u << rank;
        _askedRecently |= 1u << rank;
        return true;
    }

    /// <summary>Counts the silent owners that were asked again since the last call. They have just replied, so they are not late.</summary>
    public int TakeRecent(ReadTally tally)
    {
        int silent = 0;
        for (int rank = 0; rank < _byRank?.Length; rank++)
            silent += (_askedRecently & (1u << rank)) != 0 && tally.IsOpen((ulong)rank) ? 1 : 0;
        _askedRecently = 0;
        return silent;
    }
}
