using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>This node's proposal in progress, at most one, and the operator's request that it belongs to.</summary>
internal sealed class Proposing(TopologyOptions options)
{
    private ClusterConfiguration? _proposed;
    private QueuedOperatorRequest? _request;
    private long _lastEpoch;

    public bool IsUnderWay => _proposed is not null;

    /// <summary>Why the last proposal failed; none when it succeeded.</summary>
    public Reason LastFailure { get; private set; } = Reason.None;

    /// <summary>Whether this node was the last to propose for the epoch.</summary>
    public bool Began(long epoch) => _lastEpoch == epoch;

    /// <param name="request">The operator's request; null for a proposal of the driver.</param>
    public void Begin(IActorContext context, ClusterConfiguration before, ClusterConfiguration next, QueuedOperatorRequest? request)
    {
        Reason? problem = ConfigurationRules.WhyNot(before, next);
        Invariant.Require(problem is null, "only what may follow is proposed", problem);
        _proposed = next;
        _request = request;
        _lastEpoch = next.Epoch;
        if (request is not null)
            (request.Proposed, request.IsDecided) = (next, false);
        context.Spawn(ActorRole.Request, new ProposalActor(
            new ProposalOptions { Timeout = options.ProposalTimeout },
            ConfigurationDecisions.NameOf(next.Epoch),
            new ConfigurationDecisions(before),
            VotersOn(before, next),
            DriverRules.QuorumOf(before),
            ConfigurationCodec.Encode(next),
            context.Self));
    }

    // When a cluster is founded, votes count only with the data directory that is being recorded. A founder that lost its
    // directory meanwhile must not vote: the configuration would record the lost one, and no later decision might be possible.
    private static Voter[] VotersOn(ClusterConfiguration before, ClusterConfiguration next)
    {
        IReadOnlyList<RingMember> known = before.ClusterId == 0 ? next.Members : before.Members;
        return [.. known.Where(Refounding.Votes).Select(member => new Voter(member.Node, member.StoreId))];
    }

    /// <returns>The decided configuration, to be adopted; null when it is not usable or not new.</returns>
    public ClusterConfiguration? Take(AgreementDecided decided, ClusterConfiguration current)
    {
        if (_proposed is not { } proposed || decided.Decision != ConfigurationDecisions.NameOf(proposed.Epoch))
            return null;
        QueuedOperatorRequest? request = _request;
        _proposed = null;
        _request = null;
        if (!ConfigurationCodec.TryDecode(decided.Value, out ClusterConfiguration? value))
            return Refused(request, DecisionReasons.Unreadable(proposed.Epoch));

        request?.IsDecided = ConfigurationRules.AreEqual(value, proposed);
        if (request is { IsDecided: false })
            request.LastFailure = DecisionReasons.DecidedFirst(value.Epoch);
        LastFailure = Reason.None;
        if (value.Epoch <= current.Epoch)
            return null;
        Reason? problem = ConfigurationRules.WhyNot(current, value);
        return problem is null
            ? value
            : Refused(request, Reason.Join(DecisionReasons.CannotFollow(proposed.Epoch, current.Epoch), problem));
    }

    public void Take(AgreementUndecided undecided)
    {
        if (_proposed is not { } proposed || undecided.Decision != ConfigurationDecisions.NameOf(proposed.Epoch))
            return;
        LastFailure = Reason.Join(DecisionReasons.Undecided(proposed.Epoch), undecided.Reason);
        _request?.LastFailure = LastFailure;
        _proposed = null;
        _request = null;
    }

    private ClusterConfiguration? Refused(QueuedOperatorRequest? request, Reason problem)
    {
        LastFailure = problem;
        if (request is not null)
            (request.LastFailure, request.Proposed) = (problem, null);
        return null;
    }
}
