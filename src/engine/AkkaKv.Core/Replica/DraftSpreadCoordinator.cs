using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;

namespace AkkaKv.Core.Replica;

/// <summary>Asks an owner to copy a sealed draft from the sender, and to keep it for a while.</summary>
/// <remarks>A <see cref="ReplicaMergeResponse"/> answers at once, with <see cref="ReplicaOutcome.Busy"/> during the copy.</remarks>
/// <param name="UsesReserve">The draft only removes, so a full store takes it.</param>
public sealed record DraftCopyRequest(StoreKey Key, ulong Digest, bool UsesReserve, ulong Ticket, Address ReplyTo) : Message, IDraftNews;

/// <summary>Has the owners copy a draft before its intent arrives, and keep it while its transaction lasts.</summary>
/// <remarks>It only keeps the intent from timing out. An owner without the draft refuses that, so no quorum is counted here.</remarks>
/// <param name="owners">Their replicas. The first is this node's, from which the others copy.</param>
internal sealed class DraftSpreadCoordinator(DraftTree draft, Address[] owners) : Actor
{
    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan CopyPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    // For each owner, the time until which its copy is awaited.
    private readonly TimeSpan[] _awaited = new TimeSpan[owners.Length];
    private TimeSpan _since;
    private bool _isSealed;

    public override void Start(IActorContext context)
    {
        _since = context.Now;
        Poll(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case var _ when draft.Stage != DraftStage.Growing: context.Stop(); break;
            case PollDue: Poll(context); break;
            case ReplicaMergeResponse { Ticket: 0 } own: OnOwnResponse(context, own.Outcome); break;
            case ReplicaMergeResponse other when other.Ticket < (ulong)owners.Length:
                _awaited[other.Ticket] = other.Outcome == ReplicaOutcome.Busy ? context.Now + CopyPatience : default;
                break;
            default: break; // Reply to a different request; ignore.
        }

        draft.IsSpread |= _isSealed && _awaited.Max() <= context.Now;
    }

    private void OnOwnResponse(IActorContext context, ReplicaOutcome outcome)
    {
        if (outcome is not (ReplicaOutcome.Done or ReplicaOutcome.Busy))
            (draft.Stage, draft.LacksSpace) = (DraftStage.Failed, outcome == ReplicaOutcome.InsufficientStorage);
        if (outcome != ReplicaOutcome.Done || _isSealed)
            return;
        _isSealed = true;
        _awaited.AsSpan(1).Fill(context.Now + FirstPatience);
    }

    // The pauses add a small share to the time of a copy of any size.
    private void Poll(IActorContext context)
    {
        for (int at = 0; at < (_isSealed ? owners.Length : 1); at++)
            context.Send(owners[at], new DraftCopyRequest(draft.Key, draft.Entries.Digest, draft.UsesReserve, (ulong)at, context.Self));
        long pause = Math.Clamp((context.Now - _since).Ticks / 8, PauseMin.Ticks, FirstPatience.Ticks / 4);
        context.StartTimer(draft.IsSpread ? PauseMax : new TimeSpan(pause), new PollDue());
    }

    private sealed record PollDue : Message;
}
