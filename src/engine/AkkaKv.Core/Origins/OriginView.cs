using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Origins;

/// <summary>An origin's knowledge of the cluster: the groups, the reachable nodes and the settings of buckets.</summary>
internal sealed class OriginView(GatewayOptions options, RingAdoption adoption, GatewaySeal seal)
{
    // The quorum of the last bucket that a transaction has used. Most use the same.
    private (string Bucket, RequestOptions Options, Quorum Quorum, KvError? Error)? _last;
    private RequestEnded? _ended;

    /// <summary>They include the agreed settings of the buckets.</summary>
    public GatewayOptions Options { get; private set; } = options;

    /// <summary>Those of the newest ring. Valid only with <see cref="IsKnown"/>, as is the reachability.</summary>
    public GroupMap Groups { get; private set; } = null!;

    public ReachabilitySnapshot Reachability { get; set; } = null!;

    public RingSnapshot Ring => Groups.Ring;

    public bool IsKnown => Groups is not null && Reachability is not null;

    public GatewaySeal Seal => seal;

    public void Adopt(RingSnapshot ring)
    {
        if (Groups is null || (ring != Ring && ring.Revision >= Ring.Revision))
            (Groups, Options, _last) = (new GroupMap(ring), Options.With(ring.Buckets), null);
    }

    public int CountReachable(NodeId[] nodes)
    {
        int count = 0;
        foreach (NodeId node in nodes)
            count += Reachability.IsReachable(node) ? 1 : 0;
        return count;
    }

    /// <summary>Why this node begins no transaction; null when it does.</summary>
    public KvError? NotServing() =>
        !IsKnown || adoption.Ring is null ? NodeErrors.NoRing()
        : adoption.RefusalOf(Reachability.Reachable) ?? FoundingPolicy.RefusalOf(Ring, Reachability);

    /// <summary>The quorum of a transaction's steps in one bucket.</summary>
    /// <returns>Null when it is valid.</returns>
    public KvError? Resolve(string bucket, RequestOptions request, out Quorum quorum)
    {
        if (_last is { } last && last.Bucket == bucket && last.Options == request)
        {
            quorum = last.Quorum;
            return last.Error;
        }

        quorum = CommandQuorums.OfCommand(Options, Ring, bucket, request);
        KvError? error = QuorumRules.Check(request, quorum, Ring.MembersInOrder.Count)
            ?? (quorum.N == Ring.ReplicaCount ? null : OrderErrors.NoMajority());
        _last = (bucket, request, quorum, error);
        return error;
    }

    /// <summary>The copies that a leader must merge: R if that meets the writes which a minority has accepted, and else 0.</summary>
    /// <remarks>
    /// With an even N a majority meets them too, but only a request that names its R pays for that.
    /// An R that <see cref="CommandQuorums"/> derives counts too: a plain write of that bucket may be on only one voter.
    /// </remarks>
    public static int CopiesOf(in Quorum quorum, RequestOptions request, Group group) =>
        quorum.R > group.Majority || (request.R > group.Voters - group.Majority + 1 && request.R <= group.Voters) ? quorum.R : 0;

    /// <summary>True for a strict read that cannot have its R.</summary>
    public bool LacksCopies(in Quorum quorum, Group group) =>
        quorum.Strict && quorum.R > group.Majority && CountReachable(group.Address.Voters) < Math.Min(quorum.R, group.Voters);

    /// <summary>A larger R raises the holders too: in a bucket with a smaller N, only so many meet its plain reads.</summary>
    public WriteHolders HoldersOf(in Quorum quorum, Group group)
    {
        int w = quorum.VotesIn(Ring);
        w = quorum.R <= w ? w : Math.Clamp(CountReachable(group.Address.Voters), w, quorum.R);
        return new(w > group.Majority ? w : 0, quorum.Named.W == Quorums.Each && Ring.HasFarLinks);
    }

    /// <summary>The same for the writes of a bucket; the default if its quorum is invalid.</summary>
    public WriteHolders HoldersOf(string bucket, RequestOptions request, Group group) =>
        !StrongNames.IsStrong(bucket) && Resolve(bucket, request, out Quorum quorum) is null ? HoldersOf(quorum, group) : default;

    /// <summary>False if a later leader could confirm a program to its origin without knowing that all groups have their W.</summary>
    public bool MayForward(string bucket, RequestOptions request) =>
        Groups.All.Count == 1 || HoldersOf(bucket, request, Groups.All[0]) == default;

    /// <summary>The call for commands outside a transaction, with the copies and the holders that their quorum needs.</summary>
    public LeaderCall CallOf(
        StepsTask task, Action<IActorContext, LeaderCall> ended, Group group, in Quorum quorum, RequestOptions request, bool writes,
        TimeSpan beginBy) => new(task, ended)
        {
            Writes = writes,
            Copies = CopiesOf(quorum, request, group),
            Holders = writes ? HoldersOf(quorum, group) : default,
            BeginBy = beginBy,
        };

    /// <summary>Counts a commit among the gateway's requests, so that its logs stay until it has its outcome.</summary>
    /// <returns>The message that <see cref="EndRequest"/> needs.</returns>
    public RequestEnded BeginRequest()
    {
        adoption.Begin();
        long epoch = adoption.Ring!.Epoch;
        return _ended?.Epoch == epoch ? _ended : _ended = new RequestEnded(RequestKind.Forward, Latency: null, epoch);
    }

    public static void EndRequest(IActorContext context, RequestEnded ended) =>
        context.Send(context.Self with { Role = ActorRole.Gateway }, ended);
}
