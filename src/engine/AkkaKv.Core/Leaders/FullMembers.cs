using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Leaders;

/// <summary>Keeps new data away from the full stores of a group, so that their reserves remain for deletes. See ADR 45.</summary>
/// <remarks>
/// A follower cannot refuse a single write, because it needs all entries in their order. So the leader refuses a write whose quorum
/// needs a full member, and lets a full member fall behind while no quorum needs it.
/// </remarks>
internal sealed class FullMembers(RaftLog log)
{
    // So many bytes fit the reserve of a disk that is not full yet.
    private const long SmallBytesMax = 1 << 20;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    // The last entry that may add data while a member is full. Those of earlier terms all may.
    private long _grownIndex = log.Last.Index - 1;
    private TimeSpan _pollAt;

    /// <summary>The other reachable members that have reported a full store.</summary>
    public uint Ranks { get; set; }

    /// <summary>The evictions of another reachable member lag, so it would be full soon. New data waits for them.</summary>
    public bool AreFilling { get; set; }

    public bool NeedsPolls => Ranks != 0 || AreFilling;

    /// <summary>The names of the full members, if the quorum of the present request needs some of them; else null.</summary>
    public string[]? Needed { get; set; }

    /// <summary>See <see cref="NewestState.RefusalOf"/>.</summary>
    /// <param name="openBytes">About the size of the next entry with it.</param>
    public KvError? RefusalOf(IActorContext context, StoreKey key, KeyVersion before, KeyVersion after, long openBytes)
    {
        // A write takes its space twice. One that stopped between its entry and its keys would keep all deletes out.
        long unapplied = log.TailBytes + openBytes;
        bool isFull = context.Store.IsFull || (unapplied > SmallBytesMax && 2 * unapplied > context.Store.DiskBytesLeft);
        if ((Ranks == 0 && !isFull) || !SpaceRules.NeedsSpace(key, before.Set, after.Set))
            return null;
        if (isFull)
            return ReplicaErrors.InsufficientStorage([context.Self.Node.Name]).WithShortageOf(context);
        if (Needed is not null)
            return ReplicaErrors.InsufficientStorage(Needed);
        _grownIndex = log.Last.Index + 1;
        return null;
    }

    /// <summary>The full members that lack an entry with new data.</summary>
    public uint LaggingOf(Leader leader) => Ranks == 0 ? 0 : Ranks & ~leader.HoldersOf(_grownIndex, isSynced: false);

    /// <summary>Only a response shows that a member has space again, and a refused or waiting write causes none.</summary>
    public void Poll(TimeSpan now, Leader leader)
    {
        if (!AreFilling && (Ranks == 0 || now < _pollAt))
            return;
        _pollAt = now + PollPeriod;
        leader.BeginRound();
    }
}
