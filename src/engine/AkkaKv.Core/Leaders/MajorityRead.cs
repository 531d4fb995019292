using System.Numerics;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.Leaders;

/// <summary>A <see cref="MajorityRead"/> has ended.</summary>
/// <param name="LacksOwnCopy">It has failed because the leader's own replica is refilling, and another owner is silent.</param>
internal sealed record MajorityMerged(OpenRequest Request, bool IsComplete, bool LacksOwnCopy) : Message;

/// <summary>
/// Merges the copies of one key on a majority of the voters into the leader's replica, which then has each plain write of such a majority.
/// </summary>
/// <remarks>A refilling owner proves nothing, unless all reachable ones have answered. That holds for the leader too.</remarks>
/// <param name="others">The replicas of the other reachable voters.</param>
/// <param name="needed">At least a majority, with the own replica.</param>
internal sealed class MajorityRead(StoreKey key, Address own, Address[] others, int needed, OpenRequest request) : Actor
{
    // The others by their places: those that were asked, also for their objects, those that have ended, and the successes among these.
    private uint _asked;
    private uint _fetching;
    private uint _ended;
    private uint _merged;
    private uint _refilling;

    // The own replica has answered, and is not refilling.
    private bool _isOwnComplete;

    private ulong OwnTicket => (ulong)others.Length;

    private int CompleteOthers => BitOperations.PopCount(_merged & ~_refilling);

    public override void Start(IActorContext context)
    {
        context.StartTimer(TimeLeft(context), new Expired());
        context.Send(own, new ReplicaReadRequest(key, OwnTicket, context.Self) { TakesVersion = true });
        _ended = _merged = AnsweredByOrigin(context);
        if (1 + CompleteOthers < needed)
            AskOthers(context);
        Decide(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaReadResponse read when read.Ticket < (ulong)others.Length: OnRead(context, (int)read.Ticket, read); break;
            case ReplicaReadResponse read when read.Ticket == OwnTicket: OnOwnRead(context, read); break;
            case ReplicaMergeResponse merge when merge.Ticket < (ulong)others.Length:
                End(context, (int)merge.Ticket, merge.Outcome == ReplicaOutcome.Done);
                break;
            case Expired: Finish(context, isComplete: false); break;
            case Stalled when 1 + CompleteOthers >= needed: Finish(context, isComplete: false, lacksOwnCopy: true); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private TimeSpan TimeLeft(IActorContext context) => request.Deadline > context.Now ? request.Deadline - context.Now : TimeSpan.Zero;

    // A voter has read its copy after the request began. It has answered if the own replica has that version.
    private uint AnsweredByOrigin(IActorContext context) =>
        request.Request is { IsWitness: true, Task: PipelineTask { OriginVersion: { } version, Steps: [var only] } }
        && only.Key.Equals(key) && (version == VersionHash.Absent || version == context.Store.VersionOf(key))
        && Array.FindIndex(others, other => other.Node == request.ReplyTo.Node) is >= 0 and var at
            ? 1u << at
            : 0;

    private void AskOthers(IActorContext context)
    {
        for (int at = 0; at < others.Length; at++)
        {
            if (((_asked | _ended) & (1u << at)) == 0)
                context.Send(others[at], new ReplicaReadRequest(key, (ulong)at, context.Self) { TakesVersion = true });
            _asked |= 1u << at;
        }
    }

    // An owner whose link is cut in one direction counts as reachable, but its copy never comes.
    private void OnOwnRead(IActorContext context, ReplicaReadResponse read)
    {
        _isOwnComplete = read is { Outcome: ReplicaOutcome.Done, Completeness: not Completeness.Refilling };
        if (read.Completeness == Completeness.Refilling)
            context.StartTimer(TimeLeft(context) / 4, new Stalled());
        if (!_isOwnComplete)
            AskOthers(context);
        Decide(context);
    }

    private void OnRead(IActorContext context, int at, ReplicaReadResponse read)
    {
        _refilling |= read.Completeness == Completeness.Refilling ? 1u << at : 0;
        if (read.Outcome != ReplicaOutcome.Done)
        {
            End(context, at, isMerged: false);
        }
        else if (read.Digest is null && !read.Object.IsEmpty)
        {
            var merge = new ReplicaMergeRequest(key, read.Object, (ulong)at, context.Self) { Source = others[at].Node, UsesReserve = true };
            context.Send(own, merge);
        }
        else if (read.Digest is null or VersionHash.Absent || read.Digest == context.Store.VersionOf(key))
        {
            End(context, at, isMerged: true);
        }
        else if ((_fetching & (1u << at)) == 0)
        {
            _fetching |= 1u << at;
            context.Send(others[at], new ReplicaReadRequest(key, (ulong)at, context.Self));
        }
    }

    private void End(IActorContext context, int at, bool isMerged)
    {
        (_ended, _merged) = (_ended | (1u << at), _merged | (isMerged ? 1u << at : 0));
        Decide(context);
    }

    private void Decide(IActorContext context)
    {
        bool hasAll = BitOperations.PopCount(_ended) == others.Length;
        bool isComplete = (hasAll ? 1 + BitOperations.PopCount(_merged) : (_isOwnComplete ? 1 : 0) + CompleteOthers) >= needed;
        if (isComplete || hasAll)
            Finish(context, isComplete);
    }

    private void Finish(IActorContext context, bool isComplete, bool lacksOwnCopy = false)
    {
        context.Send(own with { Role = ActorRole.Groups, Number = 0 }, new MajorityMerged(request, isComplete, lacksOwnCopy));
        context.Stop();
    }

    private sealed record Expired : Message;

    private sealed record Stalled : Message;
}
