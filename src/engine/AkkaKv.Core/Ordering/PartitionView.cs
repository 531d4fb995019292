using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>What this node knows of a partition's owners. Sets of owners are masks of their ranks.</summary>
internal sealed class PartitionView(GatewayOptions gateway, ReplicaOptions replica) : IWriteRules
{
    // Nearly all writes have the same W.
    private ((int W, bool NeedsEachDatacenter) Votes, JointQuorum Quorum) _lastQuorum;

    public LoopWrites Loop { get; set; } = null!;

    public GatewayOptions Gateway => gateway;

    public ReplicaOptions Replica => replica;

    public KvLimits Limits => gateway.Limits;

    public BucketCatalog Buckets => Ring.Buckets;

    public bool MissesOwner => Unreachable != 0;

    /// <summary>This node's voter, only to be read.</summary>
    public OrderAcceptor Acceptor { get; set; } = null!;

    public RingSnapshot Ring { get; private set; } = null!;

    public ReachabilitySnapshot Reachability { get; private set; } = null!;

    public bool IsKnown => Ring is not null && Reachability is not null;

    public JointOwners Owners { get; private set; }

    /// <inheritdoc cref="PrimaryOrder"/>
    public NodeId[] Candidates { get; private set; } = [];

    /// <summary>−1 when this node is no owner in either ring.</summary>
    public int OwnRank { get; private set; }

    /// <summary>The third node on the way to an owner. Empty while there is a direct majority.</summary>
    public Dictionary<NodeId, NodeId> Detours { get; } = [];

    public bool HasDirectMajority { get; private set; }

    /// <summary>The owners with neither a link nor a detour.</summary>
    public uint Unreachable { get; private set; }

    public uint All { get; private set; }

    /// <summary>Some bucket has a larger N than the ring.</summary>
    public bool HasLargerBuckets { get; private set; }

    public bool MayLead => OwnRank >= 0 && OwnRank < Owners.First.Count;

    public bool ReachesMajority => Owners.Majorities.CanBeReachedWithout(Unreachable);

    public InheritedKeys Inherited => field ??= new(this);

    public static ulong RoundOf(ulong ticket) => ticket - (ticket % JointQuorum.RanksMax);

    public static int RankOf(ulong ticket) => (int)(ticket % JointQuorum.RanksMax);

    public void Adopt(IActorContext context, RingSnapshot ring, ReachabilitySnapshot reachability)
    {
        (Ring, Reachability, _lastQuorum) = (ring, reachability, ((-1, false), default));
        if (!IsKnown)
            return;
        var holds = LoopHolds.Of(context);
        holds.Reachable = reachability.Reachable;

        // No event loop has twice its share of the partitions.
        holds.GatesMax = Gateway.Transactions.Keys * 2 / Math.Clamp(Gateway.Gateways, 1, ring.Partitions);
        HasLargerBuckets = gateway.Buckets.Any(bucket => bucket.Value.N > ring.ReplicaCount);
        Owners = JointOwners.Of(ring, (int)context.Self.Number);
        All = (uint)((1UL << Owners.Count) - 1);
        Candidates = PrimaryOrder.Of(ring, (int)context.Self.Number);
        OwnRank = Owners.RankOf(context.Self.Node);
        Unreachable = All & ~RanksOf(reachability.Reachable);
        HasDirectMajority = ReachesMajority;
        if (HasDirectMajority)
            Detours.Clear();
        for (int rank = 0; rank < Owners.Count && Detours.Count > 0; rank++)
        {
            if (Detours.TryGetValue(Owners[rank], out NodeId via) && reachability.IsReachable(via) && (Unreachable & (1u << rank)) != 0)
                Unreachable &= ~(1u << rank);
            else
                Detours.Remove(Owners[rank]);
        }
    }

    /// <inheritdoc cref="OrderAcceptor.Peek"/>
    public SiblingSet? PeekOwnCopy(IActorContext context, StoreKey key, OrderedOperation operation, ulong term) =>
        operation is KeyAccess { Expected: OrderedValue known } && Acceptor.Has(context, key, known.Set, term, Ring.Epoch)
            ? known.Set
            : Acceptor.Peek(context, key, term, Ring.Epoch);

    public uint RanksOf(IReadOnlySet<NodeId> nodes)
    {
        uint ranks = 0;
        for (int rank = 0; rank < Owners.Count && nodes.Count > 0; rank++)
            ranks |= nodes.Contains(Owners[rank]) ? 1u << rank : 0;
        return ranks;
    }

    /// <summary>A majority of each ring, and all that the request asks for.</summary>
    public JointQuorum QuorumOf(OrderRequest request) =>
        (_lastQuorum.Votes == request.Votes ? _lastQuorum : _lastQuorum = (request.Votes, FindQuorum(request))).Quorum;

    /// <inheritdoc cref="LoopWrites.NextRound"/>
    public ulong NextRound(IActorContext context) => Loop.NextRound(context);

    /// <summary>Sends a message to this partition's actor of an owner, if it is reachable.</summary>
    public void Send(IActorContext context, int rank, ActorRole role, Message message)
    {
        var to = new Address(Owners[rank], role, context.Self.Number);
        if ((Unreachable & (1u << rank)) == 0)
            Detour.Send(context, Detours.Count > 0 && Detours.TryGetValue(to.Node, out NodeId via) ? via : null, to, message);
    }

    /// <summary>Sends a vote to the reachable ones of these owners.</summary>
    public void Ask(IActorContext context, uint ranks, OrderVoteRequest vote)
    {
        for (int rank = 0; rank < Owners.Count; rank++)
        {
            if ((ranks & (1u << rank)) != 0)
                Send(context, rank, ActorRole.Replica, rank == 0 ? vote : vote with { Ticket = vote.Ticket + (ulong)rank });
        }
    }

    /// <summary>Stages a small accept here, and adds it to this turn's message for each other owner.</summary>
    /// <param name="decoded">Its object, if the caller has it.</param>
    /// <returns>False when nothing was done.</returns>
    public bool TryAskInBatches(IActorContext context, in Accept accept, SiblingSet? decoded)
    {
        Accept own = accept with { Ticket = accept.Ticket + (ulong)OwnRank };
        if (accept.Object.Length > Accept.ObjectBytesMax || ObjectHead.NeedsPages(accept.Object) || !HasDirectMajority
            || decoded is { IsPaged: true } || !Acceptor.TryStage(context, own, Ring.Epoch, Loop.Address, decoded))
            return false;
        for (int rank = 0; rank < Owners.Count; rank++)
        {
            if (rank != OwnRank && (Unreachable & (1u << rank)) == 0)
                Loop.Ask(context, Owners[rank], accept with { Ticket = accept.Ticket + (ulong)rank }, Ring.Epoch);
        }

        return true;
    }

    private JointQuorum FindQuorum(OrderRequest request)
    {
        ((QuorumHalf first, QuorumHalf second), int w) = (Owners.Majorities, request.W);
        return Owners.QuorumOf(Math.Max(VotesIn(Ring, w), first.Needed), Math.Max(VotesIn(Ring.Second ?? Ring, w), second.Needed)) with
        {
            Further = request.NeedsEachDatacenter ? Owners.DatacenterMajorities(Ring, Ring.PartitionOf(request.Key)) : null,
        };
    }

    // The client's node has chosen W for the N of its ring. While N changes, default reads of either half must find the write.
    private int VotesIn(RingSnapshot half, int w) => Math.Min(
        half.ReplicaCount, Ring.Topology.SecondReplicaCount is null ? w : Math.Max(w, gateway.Quorum.NeededOf(half.ReplicaCount)));
}
