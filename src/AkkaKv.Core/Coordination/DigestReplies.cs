namespace AkkaKv.Core.Coordination;

/// <summary>The digests that the owners have sent for one read, and which of these owners were asked again for their object.</summary>
internal sealed class DigestReplies(int owners)
{
    private readonly ulong?[] _digests = new ulong?[owners];
    private uint _askedAgain;
    private uint _askedRecently;

    /// <summary>Null for an owner that has sent none.</summary>
    public ulong? Of(int rank) => _digests[rank];

    public void Add(int rank, ulong digest) => _digests[rank] ??= digest;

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
        for (int rank = 0; rank < owners; rank++)
            silent += (_askedRecently & (1u << rank)) != 0 && tally.IsOpen((ulong)rank) ? 1 : 0;
        _askedRecently = 0;
        return silent;
    }
}
