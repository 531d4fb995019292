using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Brings the commands, strong requests and transactions of one event loop's clients to the leaders of their groups.</summary>
/// <remarks>One timer serves all deadlines, and runs only while there is work.</remarks>
internal sealed class OriginActor(GatewayOptions options) : Actor
{
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);

    // The gateway's requests that have come before this actor's first ring. The gateway bounds them.
    private readonly Queue<Message> _early = new();
    private OriginView _view = null!;
    private RequestSender _sender = null!;
    private LeaderCalls _calls = null!;
    private ClientTransactions _transactions = null!;
    private Relay _relay = null!;
    private IntentCalls _intents = null!;
    private bool _isTicking;

    public override void Start(IActorContext context)
    {
        Invariant.Require(context.Shared.Find<RingAdoption>() is not null, "the gateway of a loop starts first");
        _view = new OriginView(options, context.Shared.Find<RingAdoption>()!, context.Shared.Find<GatewaySeal>()!);
        _sender = new RequestSender(RequestSender.ProcessOf(context.Random.NextUInt64()));
        (_calls, _relay) = (new LeaderCalls(_view, _sender, context.Self.Node), new Relay(_view, _sender));
        (_transactions, _intents) = (new ClientTransactions(_calls), new IntentCalls(_calls));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        Dispatch(context, message);
        _calls.EndHandler(context);
        if (!_isTicking && _calls.Count + _transactions.Count > 0)
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }
    }

    private void Dispatch(IActorContext context, Message message)
    {
        switch (message)
        {
            case LeaderResponses own when _sender.IsOwn(own.Origin): _calls.OnResponses(context, own); break;
            case OrderedRun or OrderedCall or CheckedStrongRequest or PlainWriteStored when !_view.IsKnown: _early.Enqueue(message); break;
            case OrderedRun run: new Pipeline(_transactions, run, context.Now).Begin(context); break;
            case OrderedCall call: new SingleOperation(_calls, call, context.Now).Send(context); break;
            case CheckedStrongRequest strong: new RegisterCall(_calls, strong, context.Now).Send(context); break;
            case PlainWriteStored write: new PlainWriteMerge(_calls, write).Send(context); break;
            case OwnCopyKnown known: known.Then(context, known.Version); break;
            case DraftCall call: _transactions.OnCall(context, call); break;
            case TransactionRequest request: _transactions.OnRequest(context, request); break;
            case TransactionAborted aborted: _transactions.OnAborted(context, aborted.Number); break;
            case PipelineHandedOver handed: _transactions.Pipelines.Forwarding.OnHandedOver(context, handed); break;
            case GatheringDue due: due.Then(context); break;
            case OutboxDue: _sender.Flush(context); break;
            case ClientWoken woken when _relay.TryPassOn(context, woken): break;
            case ClientWoken woken: _transactions.OnWoken(context, woken); break;
            case PrepareAbandoned or LeaderRequests when !_view.IsKnown: break; // The sender repeats it.
            case LeaderRequests requests: _relay.OnRequests(context, requests); break;
            case LeaderResponses responses: _relay.OnResponses(context, responses); break;
            case PrepareAbandoned prepare: _transactions.Settlements.OnAbandoned(context, prepare); break;
            case IntentDue due: _intents.OnDue(context, due); break;
            case SettleRequest read: _intents.OnRead(context, read); break;
            case LeaderChanged changed: _calls.OnLeaderChanged(context, changed); break;
            case RingChanged changed: _view.Adopt(changed.Ring); OnView(context); break;
            case ReachabilityChanged changed: _view.Reachability = changed.Snapshot; OnView(context); break;

            // The gateway counts the commits that have no outcome yet.
            case GatewayDrainRequest ask: context.Send(ask.ReplyTo, new GatewayDrainResponse(_transactions.Settlements.Count)); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"an origin does not handle {message.GetType().Name}");
        }
    }

    private void OnView(IActorContext context)
    {
        if (!_view.IsKnown)
            return;
        _calls.OnView(context);
        while (_early.TryDequeue(out Message? early))
            Dispatch(context, early);
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        _calls.OnTick(context);
        _transactions.OnTick(context);
    }

    private sealed record Tick : Message;
}
