using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>
/// Proposes one decision: asks the voters until a quorum has accepted one value, its own or one that was proposed before, and
/// replies once with <see cref="AgreementDecided"/>; or gives up with <see cref="AgreementUndecided"/>. Spawned as a request;
/// ends with its reply.
/// </summary>
/// <remarks>
/// 1. It sends prepare to all voters. With a quorum of promises it sends accept to all; with a quorum of those, it has decided.
/// 2. It asks silent voters again.
/// 3. When it is outbid, it waits, longer each time, and starts again with a higher ballot. So two proposals do not keep each
///    other from deciding.
/// A promise that reports an impossible value counts as a refusal: the voter is faulty, or knows later rules.
/// </remarks>
public sealed class ProposalActor : Actor
{
    private readonly ProposalOptions _options;
    private readonly string _decision;
    private readonly IDecisionRules _rules;
    private readonly ProposalTally _tally;
    private readonly Address _replyTo;

    // Each voter's last refusal for a reason that another ballot does not change; for the reason text.
    private readonly VoteOutcome?[] _refusals;
    private readonly bool[] _heard;
    private TimeSpan _resendDelay;
    private TimeSpan _backoffDelay;
    private TimerId _timer;
    private TimerId _deadline;
    private bool _waits;
    private long _step;

    /// <param name="rules">The values that a voter may report as accepted.</param>
    /// <param name="quorum">More than half of the voters.</param>
    /// <param name="value">What to decide unless something else is under way; at most 512 KiB.</param>
    /// <exception cref="InvariantException">When an argument is out of its bounds.</exception>
    public ProposalActor(
        ProposalOptions options,
        string decision,
        IDecisionRules rules,
        IReadOnlyList<Voter> voters,
        int quorum,
        ReadOnlyMemory<byte> value,
        Address replyTo)
    {
        Invariant.Require(DecisionBounds.IsName(decision), "a decision is named by 1 to 100 visible ASCII characters", decision);
        Invariant.Require(value.Length <= DecisionBounds.ValueBytesMax, "a value to decide has at most 512 KiB", value.Length);
        _options = options;
        _decision = decision;
        _rules = rules;
        _tally = new ProposalTally(voters, quorum, value);
        _replyTo = replyTo;
        _refusals = new VoteOutcome?[voters.Count];
        _heard = new bool[voters.Count];
        _resendDelay = options.ResendDelay;
        _backoffDelay = options.BackoffDelay;
    }

    public override void Start(IActorContext context)
    {
        _deadline = context.StartTimer(_options.Timeout, new ProposalDeadline());
        Begin(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case AgreementPromised promised when promised.Decision == _decision: OnPromised(context, promised); break;
            case AgreementAccepted accepted when accepted.Decision == _decision: OnAccepted(context, accepted); break;
            case ProposalTimer timer when timer.Step == _step: OnTimer(context); break;
            case ProposalDeadline: End(context, new AgreementUndecided(_decision, ReasonFor())); break;
            default: break; // A timer of an earlier step, or a reply to a different request; ignore.
        }
    }

    private void Begin(IActorContext context)
    {
        _waits = false;
        if (!_tally.TryBegin(context.Self))
            End(context, new AgreementUndecided(_decision, DecisionReasons.NoBallotLeft()));
        else
            Ask(context);
    }

    private void OnPromised(IActorContext context, AgreementPromised promised)
    {
        if (promised.AcceptedAt != Ballot.None && !_rules.IsPossible(promised.AcceptedValue))
            promised = promised with { Outcome = VoteOutcome.Unable };
        Hear(promised.From, promised.Outcome);
        if (_tally.OnPromised(promised))
            Ask(context);
        else if (promised.Outcome == VoteOutcome.Behind)
            AskAgain(context, promised.From, promised.Ballot);
        else
            MakeRoom(context);
    }

    private void OnAccepted(IActorContext context, AgreementAccepted accepted)
    {
        Hear(accepted.From, accepted.Outcome);
        if (_tally.OnAccepted(accepted))
            End(context, new AgreementDecided(_decision, _tally.Value));
        else if (accepted.Outcome == VoteOutcome.Behind)
            AskAgain(context, accepted.From, accepted.Ballot);
        else
            MakeRoom(context);
    }

    // Waits: to start again at once would outbid the other proposal in its turn.
    private void MakeRoom(IActorContext context)
    {
        if (_waits || !_tally.IsLost)
            return;
        _waits = true;
        StartTimer(context, ref _backoffDelay);
    }

    private void OnTimer(IActorContext context)
    {
        if (_tally.IsOutbid)
            Begin(context);
        else
            Ask(context);
    }

    // Asks the voters that have not granted the present phase, the first time and again.
    private void Ask(IActorContext context)
    {
        foreach (Voter voter in _tally.Voters.Where((_, i) => _tally.VoteOf(i) != VoteOutcome.Granted))
            Ask(context, voter);
        StartTimer(context, ref _resendDelay);
    }

    private void Ask(IActorContext context, Voter voter) =>
        context.Send(new Address(voter.Node, ActorRole.Agreement, 0), _tally.Phase == ProposalPhase.Preparing
            ? new AgreementPrepare(_decision, voter.StoreId, _tally.Ballot, context.Self)
            : new AgreementAccept(_decision, voter.StoreId, _tally.Ballot, _tally.Value, context.Self));

    private void AskAgain(IActorContext context, NodeId from, Ballot ballot)
    {
        for (int i = 0; i < _tally.Voters.Count; i++)
        {
            if (_tally.Voters[i].Node == from && ballot == _tally.Ballot && _tally.VoteOf(i) == VoteOutcome.Behind)
                Ask(context, _tally.Voters[i]);
        }
    }

    private void StartTimer(IActorContext context, ref TimeSpan delay)
    {
        context.CancelTimer(_timer);
        _step++;
        _timer = context.StartTimer(delay * (0.5 + context.Random.NextDouble()), new ProposalTimer(_step));
        delay = delay * 2 < _options.DelayMax ? delay * 2 : _options.DelayMax;
    }

    private void Hear(NodeId from, VoteOutcome outcome)
    {
        for (int i = 0; i < _heard.Length; i++)
        {
            if (_tally.Voters[i].Node != from)
                continue;
            _heard[i] = true;
            _refusals[i] = outcome is VoteOutcome.OtherStore or VoteOutcome.Unable ? outcome : null;
        }
    }

    private void End(IActorContext context, Message answer)
    {
        context.CancelTimer(_timer);
        context.CancelTimer(_deadline);
        context.Send(_replyTo, answer);
        context.Stop();
    }

    private Reason ReasonFor() => Reason.Join(
        DecisionReasons.FewVotes(_tally.Granted, _tally.Voters.Count, (long)_options.Timeout.TotalMilliseconds, _tally.Quorum),
        About(DecisionReasons.Silent, i => !_heard[i]),
        About(DecisionReasons.OtherDirectories, i => _refusals[i] == VoteOutcome.OtherStore),
        About(DecisionReasons.VotesNotWritten, i => _refusals[i] == VoteOutcome.Unable),
        _tally.IsOutbid ? DecisionReasons.Outbid() : Reason.None,
        DecisionReasons.PerhapsDecided());

    private Reason About(Func<IReadOnlyList<string>, Reason> reasonOf, Func<int, bool> isOne)
    {
        List<string> names = [.. _tally.Voters.Where((_, i) => isOne(i)).Select(static voter => voter.Node.Name)];
        return names.Count == 0 ? Reason.None : reasonOf(names);
    }

    private sealed record ProposalTimer(long Step) : Message;

    private sealed record ProposalDeadline : Message;
}
