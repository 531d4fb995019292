using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transactions;

/// <param name="Receipt">That of a write to an ordinary key.</param>
internal sealed record KeyCallEnded(ulong Ticket, KvResult<TransactionReply> Result, WriteReceipt? Receipt = null) : Message;

/// <summary>Sends the operations of transactions through the gateways. Each call ends exactly once, in a later handler.</summary>
internal sealed class KeyCalls(GatewayOptions gateway, int partitions)
{
    // A large transaction must not fill the queues of the primaries.
    private const int WindowMax = 256;

    private readonly Dictionary<ulong, Action<IActorContext, KeyCallEnded>> _open = [];
    private ulong _lastTicket;

    /// <summary>The gateway raises it to a majority. A larger quorum of a bucket must not keep an intent from being settled.</summary>
    public static RequestOptions Majority { get; } = new(R: 1, W: 1) { WithoutContext = true };

    public GatewayOptions Gateway => gateway;

    /// <summary>Makes a call for each item, some at a time.</summary>
    /// <param name="call">Returns false to skip the item. Otherwise it runs its last argument when its call has ended.</param>
    public static void ForEach<T>(
        IActorContext context, IReadOnlyList<T> items, Func<IActorContext, T, Action<IActorContext>, bool> call, Action<IActorContext> done)
    {
        int next = 0, open = 1;
        OnEnded(context);

        void OnEnded(IActorContext then)
        {
            for (open--; open < WindowMax && next < items.Count; next++)
                open += call(then, items[next], OnEnded) ? 1 : 0;
            if (open == 0)
                done(then);
        }
    }

    public int PartitionOf(StoreKey key) => new Token(key.Hash).PartitionIn(partitions);

    public void Send(
        IActorContext context, StoreKey key, TransactionOperation step, RequestOptions options, Action<IActorContext, KeyCallEnded> ended)
    {
        _open.Add(++_lastTicket, ended);
        var to = new Address(context.Self.Node, ActorRole.Gateway, (ulong)(PartitionOf(key) % gateway.Gateways));
        context.Spawn(ActorRole.Request, new Call(key, step, options, to, context.Self)
        {
            Ticket = _lastTicket,
            Patience = 2 * (options.Timeout ?? gateway.Timeout),
        });
    }

    /// <summary>Sends a release or a renewal, whose loss costs only time.</summary>
    public void Tell(IActorContext context, StoreKey key, TransactionVerb verb, TransactionId id) =>
        Send(context, key, new TransactionOperation(verb, id), Majority, static (_, _) => { });

    public void After(IActorContext context, TimeSpan pause, Action<IActorContext> due)
    {
        _open.Add(++_lastTicket, (then, _) => due(then));
        context.StartTimer(pause, new KeyCallEnded(_lastTicket, TransactionReply.Empty));
    }

    public void OnEnded(IActorContext context, KeyCallEnded call)
    {
        if (_open.Remove(call.Ticket, out Action<IActorContext, KeyCallEnded>? ended))
            ended(context, call);
    }

    // The responses of a gateway have no ticket, so each call has an address of its own.
    private sealed class Call(StoreKey key, TransactionOperation operation, RequestOptions options, Address gateway, Address owner) : Actor
    {
        public required ulong Ticket { get; init; }

        /// <summary>It only matters when a full inbox drops the request or its response.</summary>
        public required TimeSpan Patience { get; init; }

        public override void Start(IActorContext context)
        {
            context.StartTimer(Patience, new Overdue());
            if (!key.IsStrong)
            {
                context.Send(gateway, new GatewayOperationRequest(new(key.Bucket, key.Name), operation, options, context.Self, key));
                return;
            }

            // The step only names the register. As a write, it is delivered at most once.
            var request = new StrongRequest(key.Bucket, [new StrongStep(StepKind.Delete, key.Name)]) { Timeout = options.Timeout };
            context.Send(gateway, new GatewayStrongRequest(request, context.Self, key) { Operation = operation });
        }

        public override void Receive(IActorContext context, Message message)
        {
            KeyCallEnded? ended = message switch
            {
                GatewayOperationResponse done => new(Ticket, done.Result.Error ?? Decode(done.Result.Value.Reply), done.Receipt),
                RegisterResponse done =>
                    new(Ticket, done.Result.Error ?? Decode(done.Result.Value.Steps is [var one] ? one.Value : default)),
                Overdue => new(Ticket, TransactionErrors.Undecided()),
                _ => null, // Reply to a different request; ignore.
            };
            if (ended is null)
                return;
            context.Send(owner, ended);
            context.Stop();
        }

        private KvResult<TransactionReply> Decode(ReadOnlyMemory<byte> bytes)
        {
            int results =
                operation.Verb switch { >= TransactionVerb.OpenRecord => 1, TransactionVerb.Await => 0, _ => operation.Commands.Count };
            return TransactionCodec.DecodeReply(bytes) is { } reply && reply.Results.Count == results
                ? reply
                : TransactionErrors.Unreadable() with { Outcome = KvOutcome.Indeterminate };
        }
    }

    private sealed record Overdue : Message;
}
