using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Leaders;

/// <summary>The end of a task, and what its response waits for.</summary>
/// <param name="Index">The newest entry that it has written or seen; 0 for none.</param>
/// <param name="Round">The round of heartbeats that confirms the term; 0 for none.</param>
/// <param name="NeedsHolders">The quorum of its request applies to that entry.</param>
internal readonly record struct WaitingReply(OpenRequest Open, TaskEnd End, long Index, ulong Round, bool NeedsHolders);

/// <summary>Keeps the responses of one term until no later leader can contradict them.</summary>
/// <remarks>
/// A response waits until a majority has written its entry. That includes the sync if the entry or the durability asks for it.
/// </remarks>
internal sealed class WaitingReplies(Leaderships node, Group group, RaftMember member, Leader leader, ulong term)
{
    // An origin gives up long before. So a quorum that is never reached costs no memory.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly List<WaitingReply> _waiting = [];

    /// <inheritdoc cref="Leadership.FurtherHolders"/>
    public QuorumHalf FurtherHolders { get; set; }

    private QuorumHalf[] Datacenters => field ??= [.. group.Address.Voters.GroupBy(node.Ring.DatacenterOf)
        .Select(near => new QuorumHalf(group.RanksOf([.. near]), (near.Count() / 2) + 1))];

    /// <summary>A response waits for more than a majority of the voters.</summary>
    public bool AwaitsMore => _waiting.Exists(reply => reply.NeedsHolders && AsksForMore(reply.Open.Request));

    public void Add(in WaitingReply reply) => _waiting.Add(reply);

    /// <summary>Why a write should not begin: the members that its quorum needs are not reachable. Null when they are.</summary>
    public KvError? RefusalOf(LeaderRequest request, uint reachable)
    {
        foreach (QuorumHalf near in request.NeedsEachDatacenter ? Datacenters : [])
        {
            if (!near.IsReachedBy(reachable))
                return QuorumErrors.UnreachableInDatacenter(near.Needed, near.CountOf(reachable), group.NamesOf(near.Ranks & ~reachable));
        }

        return IsReachedBy(request, reachable) ? null : OrderErrors.NoMajority();
    }

    /// <summary>True when these members alone can store a write.</summary>
    public bool Suffice(LeaderRequest request, uint ranks) => member.IsMajority(ranks) && IsReachedBy(request, ranks);

    public void Release(TimeSpan now)
    {
        int kept = 0;
        for (int at = 0; at < _waiting.Count; at++)
        {
            WaitingReply reply = _waiting[at];
            if (IsDue(reply))
                Send(reply.Open, reply.End);
            else if (now < reply.Open.Deadline + Grace)
                _waiting[kept++] = reply;
        }

        _waiting.RemoveRange(kept, _waiting.Count - kept);
    }

    public void Send(OpenRequest open, in TaskEnd end) => node.Respond(
        open.ReplyTo,
        open.Request.Id.Origin,
        new LeaderResponse(open.Request.Id.Number, end.IsRefused ? LeaderOutcome.Refused : LeaderOutcome.Done, term)
        {
            Reply = end.Reply,
            Error = end.Error,
            Commit = member.Log.Commit,
        });

    public void Send(OpenRequest open, LeaderOutcome outcome) => node.Respond(
        open.ReplyTo,
        open.Request.Id.Origin,
        new LeaderResponse(open.Request.Id.Number, outcome, member.Term) { Commit = member.Log.Commit });

    /// <summary>The term has ended. A later leader knows whether the entries are committed.</summary>
    public void End(TimeSpan now)
    {
        Release(now);
        foreach (WaitingReply reply in _waiting)
            Send(reply.Open, LeaderOutcome.Deposed);
        _waiting.Clear();
    }

    /// <summary>An entry could not be made. A no-op may take its index, and must not release its responses.</summary>
    public void Abandon(long index) => _waiting.RemoveAll(reply => reply.Index >= index);

    private bool IsDue(in WaitingReply reply) =>
        reply.Round <= leader.ConfirmedRound && reply.Index <= leader.Acknowledged
        && (!reply.NeedsHolders || !AsksForMore(reply.Open.Request)
            || IsReachedBy(reply.Open.Request, leader.HoldersOf(reply.Index, isSynced: false)));

    private bool AsksForMore(LeaderRequest request) =>
        request.W > group.Majority || request.NeedsEachDatacenter || !FurtherHolders.IsEmpty;

    private bool IsReachedBy(LeaderRequest request, uint ranks)
    {
        if (!AsksForMore(request))
            return true;
        foreach (QuorumHalf near in request.NeedsEachDatacenter ? Datacenters : [])
        {
            if (!near.IsReachedBy(ranks))
                return false;
        }

        return FurtherHolders.IsReachedBy(ranks)
            && BitOperations.PopCount(ranks & QuorumHalf.OfFirst(group.Voters, 0).Ranks) >= Math.Min(request.W, group.Voters);
    }
}
