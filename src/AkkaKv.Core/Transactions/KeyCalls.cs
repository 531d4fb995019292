using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;

namespace AkkaKv.Core.Transactions;

/// <summary>A step for an ordinary key or a register.</summary>
/// <param name="Name">A client's name of the key.</param>
internal readonly record struct KeyCall(
    StoreKey Key, EntryKey Name, TransactionOperation Step, RequestOptions Options, Participant? To = null)
{
    public static KeyCall Of(StoreKey key, TransactionOperation step, RequestOptions options) =>
        new(key, new EntryKey(key.Bucket, key.Name), step, options);

    public static KeyCall Of(Participant to, TransactionOperation step, RequestOptions options) => new(to.Key, to.Name, step, options, to);
}

/// <param name="Receipt">That of a write to an ordinary key.</param>
internal readonly record struct KeyCallEnded(
    KvResult<TransactionReply> Result, WriteReceipt? Receipt, Participant? From, TransactionVerb Verb);

/// <summary>The pause before a step is repeated is over.</summary>
internal sealed record RetryDue(Action<IActorContext> Step) : Message;

internal delegate void KeyAnswer(IActorContext context, KeyCallEnded call);

/// <param name="record">Null for an absent one, and after an error.</param>
internal delegate void RecordAnswer(IActorContext context, DecisionRecord? record, KvError? error);

/// <summary>Sends the operations of transactions to their primaries. Each call ends exactly once, in a later handler.</summary>
internal sealed class KeyCalls(GatewayOptions gateway, LoopPartitions partitions, RouteTable routes)
{
    // A large transaction must not fill the queues of the primaries.
    private const int WindowMax = 256;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    private readonly Dictionary<ulong, OpenCall> _open = [];

    // The tickets of the batched steps. Those that have ended leave at the next tick.
    private readonly Queue<ulong> _batched = new();
    private ulong _lastTicket;

    /// <summary>The gateway raises it to a majority. A larger quorum of a bucket must not keep an intent from being settled.</summary>
    public static RequestOptions Majority { get; } = new(R: 1, W: 1) { WithoutContext = true };

    public GatewayOptions Gateway => gateway;

    /// <summary>Those of this event loop's commands.</summary>
    public RouteTable Routes => routes;

    public StepSender Sender { get; } = new(gateway, partitions, routes);

    public bool NeedsTicks => _batched.Count > 0;

    public FormatLevel Formats => routes.IsKnown ? routes.Ring.Formats : FormatLevel.None;

    /// <summary>How long an outcome is pursued. A new primary is elected long before, so the client learns it.</summary>
    public static TimeSpan PatienceOf(TimeSpan timeout) => 7 * timeout;

    public static void RetryLater(IActorContext context, Action<IActorContext> step) => context.StartTimer(RetryPause, new RetryDue(step));

    /// <summary>Makes a call for each item, some at a time.</summary>
    /// <param name="callOf">Returns null to skip the item.</param>
    /// <param name="done">Follows the last answer. Without any call it runs at once.</param>
    public void SendAll<T>(
        IActorContext context, IReadOnlyList<T> items, Func<T, KeyCall?> callOf, KeyAnswer ended, Action<IActorContext>? done = null) =>
        new Batch<T>(this, items, callOf, ended, done).SendNext(context);

    public int PartitionOf(StoreKey key) => partitions.PartitionOf(key);

    public void Send(IActorContext context, in KeyCall call, KeyAnswer ended)
    {
        // Tickets start at random, so that no response to an earlier process counts.
        _lastTicket = (_lastTicket == 0 ? context.Random.NextUInt64() >> 1 : _lastTicket) + 1;

        // Past this bound the gateway's own applies, which sheds the load.
        SentStep? sent = _open.Count < gateway.RequestsMax ? Sender.TrySend(context, call, _lastTicket) : null;
        _open.Add(_lastTicket, new OpenCall(call, ended) { Sent = sent });
        if (sent is null)
            SendToGateway(context, call, _lastTicket);
        else
            _batched.Enqueue(_lastTicket);
    }

    public void SendToRecord(IActorContext context, TransactionOperation step, RecordAnswer answer) =>
        SendToRecord(context, step, Majority, answer);

    public void SendToRecord(IActorContext context, TransactionOperation step, RequestOptions options, RecordAnswer answer) =>
        Send(context, KeyCall.Of(DecisionRecord.KeyOf(step.Decision.Record), step, options), (then, call) => answer(
            then, call.Result.ValueOrDefault is { } reply ? DecisionRecord.Decode(reply.Results[0].Reply) : null, call.Result.Error));

    /// <summary>Sends a release or a renewal, whose loss costs only time.</summary>
    public void Tell(IActorContext context, StoreKey key, TransactionVerb verb, TransactionId id) =>
        Send(context, KeyCall.Of(key, new TransactionOperation(verb, id), Majority), static (_, _) => { });

    /// <inheritdoc cref="Tell(IActorContext, StoreKey, TransactionVerb, TransactionId)"/>
    public void Tell(IActorContext context, Participant to, TransactionVerb verb, TransactionId id) =>
        Send(context, KeyCall.Of(to, new TransactionOperation(verb, id), Majority), static (_, _) => { });

    public void OnResponse(IActorContext context, GatewayOperationResponse done)
    {
        if (_open.Remove(done.Ticket, out OpenCall? open))
            open.End(context, done.Result.Error ?? Decode(open.Call.Step, done.Result.Value.Reply), done.Receipt);
    }

    public void OnResponse(IActorContext context, StepsResponse response)
    {
        foreach (ref readonly StepDone done in response.Results.AsSpan())
        {
            // The step may have been given up, or sent again through the gateway.
            if (!_open.TryGetValue(done.Ticket, out OpenCall? open) || open.Sent is not { } sent)
                continue;
            if (done.Result is not { } result)
            {
                TimeSpan left = sent.Deadline - context.Now > TimeoutMin ? sent.Deadline - context.Now : TimeoutMin;
                open.Sent = null;
                SendToGateway(context, open.Call with { Options = open.Call.Options with { Timeout = left } }, done.Ticket);
                continue;
            }

            _open.Remove(done.Ticket);
            sent.Route?.OnHeard(context.Now, response.Now);
            context.Count(Counter.QuorumFailures, result.Error?.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
            WriteReceipt? receipt = !open.Call.Options.WithoutContext && result.ValueOrDefault is { Change: not null } written
                ? Sender.ReceiptOf(open.Call.Key, written)
                : null;
            open.End(context, result.Error ?? done.Reply ?? Decode(open.Call.Step, result.Value.Reply), receipt);
        }
    }

    /// <summary>Gives up the steps whose primary is unreachable or too late.</summary>
    public void OnTick(IActorContext context)
    {
        for (int left = _batched.Count; left > 0; left--)
        {
            ulong ticket = _batched.Dequeue();
            if (!_open.TryGetValue(ticket, out OpenCall? open) || open.Sent is not { } sent)
                continue;
            if (!IsLost(sent, context.Now))
            {
                _batched.Enqueue(ticket);
                continue;
            }

            _open.Remove(ticket);
            context.Count(Counter.QuorumFailures);
            NodeId primary = sent.Route?.Way.Owner ?? context.Self.Node;
            open.End(context, OrderErrors.NotConfirmed(primary.Name), receipt: null);
        }
    }

    private static KvResult<TransactionReply> Decode(TransactionOperation step, ReadOnlyMemory<byte> bytes)
    {
        int results = step.IsOnRecord ? 1 : step.Verb == TransactionVerb.Await ? 0 : step.Commands.Count;
        return TransactionCodec.DecodeReply(bytes) is { } reply && reply.Results.Count == results
            ? reply
            : TransactionErrors.Unreadable() with { Outcome = KvOutcome.Indeterminate };
    }

    // Even a response of this loop may be dropped: one that waits for woken clients passes the inbox of another.
    private bool IsLost(SentStep sent, TimeSpan now) =>
        sent.Route is { } route ? routes.Review(route, sent.At, sent.Deadline, now).IsLost : now > sent.Deadline + gateway.Timeout;

    // No message within an event loop is dropped, so a call to its own gateway needs no timer.
    private void SendToGateway(IActorContext context, in KeyCall call, ulong ticket)
    {
        var request = new GatewayOperationRequest(call.Name, call.Step, call.Options, context.Self, call.Key) { Ticket = ticket };
        Address own = context.Self with { Role = ActorRole.Gateway };
        if (request.Hashed is not { IsStrong: true } register)
        {
            context.Send(own, request);
            return;
        }

        // The gateway may choose another owner, and the later steps must find the hold there.
        if (call.Step.Verb == TransactionVerb.Hold)
            call.To?.IsAtPrimary = false;
        Address atRegister = own with { Number = (ulong)(PartitionOf(register) % gateway.Gateways) };
        context.Spawn(ActorRole.Request, new RegisterCall(request, atRegister, patience: 2 * (request.Options.Timeout ?? gateway.Timeout)));
    }

    private sealed class OpenCall(KeyCall call, KeyAnswer ended)
    {
        public KeyCall Call => call;

        /// <summary>Null while the gateway has it.</summary>
        public SentStep? Sent { get; set; }

        public void End(IActorContext context, KvResult<TransactionReply> result, WriteReceipt? receipt) =>
            ended(context, new KeyCallEnded(result, receipt, call.To, call.Step.Verb));
    }

    private sealed class Batch<T>(
        KeyCalls calls, IReadOnlyList<T> items, Func<T, KeyCall?> callOf, KeyAnswer ended, Action<IActorContext>? done)
    {
        private KeyAnswer? _onEnded;
        private int _next;
        private int _open;

        public void SendNext(IActorContext context)
        {
            while (_open < WindowMax && _next < items.Count)
            {
                if (callOf(items[_next++]) is not { } call)
                    continue;
                _open++;
                calls.Send(context, call, _onEnded ??= OnEnded);
            }

            if (_open == 0)
                done?.Invoke(context);
        }

        private void OnEnded(IActorContext context, KeyCallEnded call)
        {
            ended(context, call);
            _open--;
            SendNext(context);
        }
    }

    /// <summary>The response of a register has no ticket, so each such call has an address of its own.</summary>
    /// <param name="patience">It only matters when a full inbox drops the request or its response.</param>
    private sealed class RegisterCall(GatewayOperationRequest call, Address gateway, TimeSpan patience) : Actor
    {
        public override void Start(IActorContext context)
        {
            context.StartTimer(patience, new RegisterResponse(TransactionErrors.Undecided()));

            StoreKey key = call.Hashed!;
            StrongRequest request = RegisterRequest.Naming(key, call.Options.Timeout);
            context.Send(gateway, new GatewayStrongRequest(request, context.Self, key) { Operation = call.Operation });
        }

        public override void Receive(IActorContext context, Message message)
        {
            if (message is not RegisterResponse done)
                return; // Reply to a different request; ignore.
            context.Send(call.ReplyTo, new GatewayOperationResponse(done.ToStepResult()) { Ticket = call.Ticket });
            context.Stop();
        }
    }
}
