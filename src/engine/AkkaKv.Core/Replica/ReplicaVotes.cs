using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>A replica as the acceptor of its registers. A vote takes its turn among the other changes of its key.</summary>
internal sealed class ReplicaVotes(Proposer proposer, RingFence fence, RequestBound bound)
{
    /// <returns>False when the request was refused.</returns>
    public bool Admits(IActorContext context, RegisterVoteRequest vote)
    {
        bool mayVote = proposer.MayVote && fence.Takes(vote.Epoch);
        if (mayVote && bound.TryEnter())
            return true;
        context.Send(vote.ReplyTo, new RegisterVoteResponse(vote.Ticket, mayVote ? RegisterOutcome.Busy : RegisterOutcome.Unable));
        return false;
    }

    public void OnRecordLost() => proposer.OnRecordLost();

    /// <returns>The record that must be durable before the vote is finished; null when it is answered, or waits.</returns>
    public SiblingSet? Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Vote vote, ReplicaPages pages)
    {
        if (vote.Request.Kind == VoteKind.Read)
        {
            vote.State = RegisterState.Of(work.Durable ?? SiblingSet.Empty);
            Finish(context, vote, work.Durable is null ? ReplicaOutcome.Corrupt : ReplicaOutcome.Done);
            return null;
        }

        var staged = RegisterState.Of(work.Staged!);
        if (staged.After(vote.Request) is { } after)
            return vote.Request.Object.IsEmpty ? (vote.State = after).ToSet() : AcceptTree(context, work, vote, pages);

        // The fetch of a change's base may have brought the change too. A ballot has one value, because its proposer stores that first.
        if (vote.Request is { Object.IsEmpty: false } accept && accept.ReplyTo.Node != context.Self.Node
            && staged.IsCurrent && staged.Accepted == accept.Ballot)
            return (vote.State = staged).ToSet();
        Answer(context, vote.Request, new RegisterVoteResponse(vote.Request.Ticket, RegisterOutcome.Outbid, staged.Promised));
        return null;
    }

    public void Finish(IActorContext context, ReplicaChange.Vote vote, ReplicaOutcome outcome)
    {
        (RegisterVoteRequest request, RegisterState state) = (vote.Request, vote.State);

        // If the ring has changed during the write, a new owner may have copied the record without this vote.
        if (outcome != ReplicaOutcome.Done || !fence.Takes(request.Epoch))
        {
            Answer(context, request, new RegisterVoteResponse(request.Ticket, RefusalOf(outcome)));
            return;
        }

        proposer.Leases.Observe(request.Key, state.Value, context.Now);
        var granted = new RegisterVoteResponse(request.Ticket, RegisterOutcome.Granted, state.Promised, state.Accepted);
        Answer(context, request, request.Kind == VoteKind.Accept || state.Accepted <= request.Known ? granted
            : state.Entries.Count == 0 ? granted with { Value = state.Value }
            : granted with { Object = SiblingSetCodec.Encode(state.ToSet()) });
        if (request.Kind == VoteKind.Accept)
            proposer.OnAccepted(context, request.Key);
        proposer.Waits.Observe(context, request.Key, state.Value);
    }

    public static RegisterOutcome RefusalOf(ReplicaOutcome outcome) => outcome switch
    {
        ReplicaOutcome.Busy => RegisterOutcome.Busy,
        ReplicaOutcome.InsufficientStorage => RegisterOutcome.DiskFull,
        ReplicaOutcome.ReadOnly or ReplicaOutcome.Corrupt => RegisterOutcome.Unable,
        _ => RegisterOutcome.Unsure,
    };

    /// <inheritdoc cref="Proposer.CatchUp"/>
    public static void CatchUp(IActorContext context, RegisterVoteRequest request, RegisterVoteResponse vote, NodeId owner) =>
        MergeCoordinator.CatchUp(context, request.Key, vote.Object, owner, request.Epoch, merged => merged is { } bytes
            ? vote with { Object = bytes }
            : new RegisterVoteResponse(vote.Ticket, RegisterOutcome.Unsure, vote.Promised));

    private SiblingSet? AcceptTree(
        IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Vote vote, ReplicaPages pages)
    {
        if (pages.Incoming.Resolve(context, work, vote, vote.Request.Object, vote.Request.ReplyTo.Node) is not { } proposed)
            return null;
        vote.State = RegisterState.Of(proposed);
        if (vote.State.IsCurrent && vote.State.Accepted == vote.Request.Ballot)
            return proposed;
        Answer(context, vote.Request, new RegisterVoteResponse(vote.Request.Ticket, RegisterOutcome.Unable));
        return null;
    }

    private void Answer(IActorContext context, RegisterVoteRequest request, RegisterVoteResponse response)
    {
        bound.Leave();
        context.Send(request.ReplyTo, response);
    }
}
