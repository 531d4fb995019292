using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>The other nodes whose stores are full, as the primaries of one event loop know them. See ADR 45.</summary>
/// <remarks>It only decides who tries a write. A pre-vote shows whether a node is still full, so no write is risked for that.</remarks>
internal sealed class FullOwners
{
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    // A store with full memory still takes some writes, so its report alone refuses none.
    private readonly Dictionary<NodeId, (TimeSpan HeardAt, TimeSpan AskedAt, bool HasRefused)> _nodes = [];

    public bool HasAnyOf(PartitionView view)
    {
        for (int rank = 0; rank < view.Owners.Count && _nodes.Count > 0; rank++)
        {
            if (_nodes.ContainsKey(view.Owners[rank]))
                return true;
        }

        return false;
    }

    public void OnVote(IActorContext context, PartitionView view, OrderVoteResponse vote)
    {
        if (vote.Outcome == RegisterOutcome.DiskFull && OtherOwnerOf(view, vote.Ticket) is { } node)
            _nodes[node] = (context.Now, context.Now, HasRefused: true);
    }

    public void OnPreVote(IActorContext context, PartitionView view, PreVoteResponse poll)
    {
        if (OtherOwnerOf(view, poll.Ticket) is not { } node)
            return;
        if (poll.IsFull)
            _nodes[node] = (context.Now, context.Now, _nodes.GetValueOrDefault(node).HasRefused);
        else
            _nodes.Remove(node);
    }

    /// <summary>The error of a write that needs space; null unless too many owners have refused one.</summary>
    public KvError? RefusalOf(IActorContext context, PartitionView view, JointQuorum quorum, ulong term) =>
        _nodes.Count > 0 && Review(context, view, term).Refusing is var ranks && !quorum.CanBeReachedWithout(view.Unreachable | ranks)
            ? ErrorOf(view.Owners, ranks).WithShortageOf(context)
            : null;

    /// <summary>False when a primary that is full has no better successor. A new term would only end the holds of transactions.</summary>
    public bool MayOthersCommit(IActorContext context, PartitionView view, ulong term) =>
        view.Owners.Majorities.CanBeReachedWithout(view.Unreachable | Review(context, view, term).Full | (1u << view.OwnRank));

    private static NodeId? OtherOwnerOf(PartitionView view, ulong ticket) =>
        PartitionView.RankOf(ticket) is var rank && rank < view.Owners.Count && rank != view.OwnRank ? view.Owners[rank] : null;

    private static KvError ErrorOf(JointOwners owners, uint ranks) => ReplicaErrors.InsufficientStorage([.. Enumerable
        .Range(0, owners.Count).Where(rank => (ranks & (1u << rank)) != 0).Select(rank => owners[rank].Name)
        .Order(StringComparer.Ordinal)]);

    private (uint Full, uint Refusing) Review(IActorContext context, PartitionView view, ulong term)
    {
        (uint full, uint refusing) = (0, 0);
        for (int rank = 0; rank < view.Owners.Count; rank++)
        {
            if (!_nodes.TryGetValue(view.Owners[rank], out var known))
                continue;
            if (context.Now - known.HeardAt < Memory)
                (full, refusing) = (full | (1u << rank), refusing | (known.HasRefused ? 1u << rank : 0));
            if (context.Now - known.AskedAt < PollPeriod)
                continue;
            _nodes[view.Owners[rank]] = known with { AskedAt = context.Now };
            view.Send(context, rank, ActorRole.Order, new PreVoteRequest(term, view.NextRound(context) + (ulong)rank, context.Self));
        }

        return (full, refusing);
    }
}
