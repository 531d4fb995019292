using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Recovery;

/// <summary>Merges the registers of one partition from each other owner into this node's replica, one at a time.</summary>
/// <remarks>If this node is no owner, it copies nothing. The owners only confirm that its ring is not outdated.</remarks>
internal sealed class RecoveryCoordinator(RingSnapshot ring, int partition, NodeId[] others, Address replyTo) : Actor
{
    private const int TriesMax = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ulong _lastHash = Token.LastOf(partition, ring.Partitions).Value;
    private Queue<StoreKey> _keys = new();
    private (Address To, Message Message) _request;
    private ulong? _nextHash;
    private ulong _ticket;
    private TimerId _timer;
    private int _source = -1;
    private int _tries;
    private bool _hasTerm;

    public override void Start(IActorContext context) => Continue(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaScanResponse { Outcome: ReplicaOutcome.Done } done when done.Ticket == _ticket: OnListed(context, done); break;
            case ReplicaScanResponse refused when refused.Ticket == _ticket: End(context, isComplete: false); break;
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done } done when done.Ticket == _ticket: OnRead(context, done); break;
            case ReplicaMergeResponse { Outcome: ReplicaOutcome.Done } done when done.Ticket == _ticket: Continue(context); break;
            case StepTimeout when _tries < TriesMax: Send(context); break;
            case StepTimeout: End(context, isComplete: false); break;
            default: break; // A refused request is repeated when its time is over.
        }
    }

    private void Continue(IActorContext context)
    {
        if (_keys.TryPeek(out StoreKey? key))
        {
            Ask(context, others[_source], new ReplicaReadRequest(key, ++_ticket, context.Self, ring.Epoch));
        }
        else if (_nextHash is not null || ++_source < others.Length)
        {
            ulong first = IsOwner(context) ? _nextHash ?? Token.FirstOf(partition, ring.Partitions).Value : _lastHash;
            Ask(context, others[_source], new ReplicaScanRequest(StrongNames.Prefix, first, ++_ticket, context.Self, ring.Epoch));
        }
        else
        {
            End(context, isComplete: true);
        }
    }

    private bool IsOwner(IActorContext context) => ring.OwnsInEitherHalf(context.Self.Node, partition);

    private void OnListed(IActorContext context, ReplicaScanResponse done)
    {
        if (_request.Message is not ReplicaScanRequest)
            return;
        _nextHash = done.LastHash < _lastHash ? done.LastHash + 1 : null;
        _keys = new(done.Keys.Where(key => ring.PartitionOf(key) == partition && IsOwner(context) && !ring.Buckets.IsRetired(key)));
        _hasTerm |= _keys.Any(RegisterState.IsTermKey);
        Continue(context);
    }

    private void OnRead(IActorContext context, ReplicaReadResponse done)
    {
        if (_request.Message is not ReplicaReadRequest)
            return;
        StoreKey key = _keys.Dequeue();
        var merge = new ReplicaMergeRequest(key, done.Object, ++_ticket, context.Self, ring.Epoch) { Source = others[_source] };
        Ask(context, context.Self.Node, merge);
    }

    private void Ask(IActorContext context, NodeId node, Message request)
    {
        if (_tries > 0)
            context.CancelTimer(_timer);
        (_request, _tries) = ((new Address(node, ActorRole.Replica, (ulong)partition), request), 0);
        Send(context);
    }

    private void Send(IActorContext context)
    {
        _tries++;
        context.Send(_request.To, _request.Message);
        _timer = context.StartTimer(Patience, new StepTimeout());
    }

    private void End(IActorContext context, bool isComplete)
    {
        context.Send(replyTo, new RecoveryEnded(partition, isComplete, _hasTerm));
        context.Stop();
    }

    private sealed record StepTimeout : Message;
}
