using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;

namespace AkkaKv.Core.Transactions;

/// <summary>A step for an ordinary key or a register.</summary>
/// <param name="Name">A client's name of the key.</param>
internal readonly record struct KeyCall(
    StoreKey Key, EntryKey Name, TransactionOperation Step, RequestOptions Options, Participant? To = null)
{
    /// <summary>About what the owners store for it.</summary>
    public int WrittenBytes { get; init; }

    public static KeyCall Of(StoreKey key, TransactionOperation step, RequestOptions options) =>
        new(key, new EntryKey(key.Bucket, key.Name), step, options);

    /// <summary>A step for a decision record.</summary>
    public static KeyCall Of(TransactionOperation step, RequestOptions options) =>
        Of(DecisionRecord.KeyOf(step.Decision.Record), step, options);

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
internal sealed class KeyCalls(
    GatewayOptions gateway, LoopPartitions partitions, RouteTable routes, RingAdoption adoption, GatewaySeal seal)
{
    /// <summary>The calls of a batch that are open together. A large transaction must not fill the queues of the primaries.</summary>
    public const int WindowMax = 256;

    // The same for the changes that they write. More would wait for the disk until their timeouts.
    private const int WindowBytesMax = 4 << 20;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    private readonly SingleSteps _single = new(gateway, partitions);
    private readonly Dictionary<ulong, CallBatch> _batches = [];

    // The steps that wait for the route of a partition, in the order of their calls.
    private readonly List<(ulong Ticket, int Partition)> _unrouted = [];

    // Those that have ended leave at the next tick.
    private readonly List<CallBatch> _byAge = [];
    private ulong _lastBatch;
    private int _calls;

    private enum Resend
    {
        /// <summary>A search has ended, and may have made this event loop the primary.</summary>
        AnyWay,

        /// <summary>A primary has turned it back, so it does not try that of this event loop without a route.</summary>
        ByRoute,

        /// <summary>Any owner may serve a register.</summary>
        Single,
    }

    /// <summary>The gateway raises it to a majority. A larger quorum of a bucket must not keep an intent from being settled.</summary>
    public static RequestOptions Majority { get; } = new(R: 1, W: 1) { WithoutContext = true };

    public GatewayOptions Gateway => gateway;

    /// <summary>Those of this event loop's commands.</summary>
    public RouteTable Routes => routes;

    public StepSender Sender { get; } = new(gateway, partitions, routes, adoption, seal);

    public bool NeedsTicks => _byAge.Count > 0;

    /// <summary>How long an outcome is pursued. A new primary is elected long before, so the client learns it.</summary>
    public static TimeSpan PatienceOf(TimeSpan timeout) => 7 * timeout;

    public static void RetryLater(IActorContext context, Action<IActorContext> step) => context.StartTimer(RetryPause, new RetryDue(step));

    /// <summary>Makes a call for each item, some at a time.</summary>
    /// <remarks>After a whole window of failures it skips the other items, each window of which could take a timeout.</remarks>
    /// <param name="callOf">Returns null to skip the item.</param>
    /// <param name="done">Follows the last answer. Without any call it runs at once.</param>
    public void SendAll<T>(
        IActorContext context, IReadOnlyList<T> items, Func<T, KeyCall?> callOf, KeyAnswer ended, Action<IActorContext>? done = null) =>
        SendNext(context, Open(context, new CallBatch(items.Count, ended) { CallOf = at => callOf(items[at]), Done = done }));

    /// <summary>Ends the holds and the waits of a transaction at those of these keys that may have one.</summary>
    public void Release(IActorContext context, IReadOnlyList<Participant> keys, TransactionId id)
    {
        List<Participant>? held = null;
        for (int at = 0; at < keys.Count; keys[at++].NeedsRelease = false)
        {
            if (keys[at].NeedsRelease)
                (held ??= []).Add(keys[at]);
        }

        if (held is not null && new TransactionOperation(TransactionVerb.Release, id) is var release)
            SendAll(context, held, one => KeyCall.Of(one, release, Majority), static (_, _) => { });
    }

    /// <inheritdoc cref="RequestChecks.CheckKey(EntryKey, KvLimits, bool)"/>
    public KvError? CheckKey(EntryKey key, bool stores) => RequestChecks.CheckKey(key, gateway.Limits, stores);

    public int PartitionOf(StoreKey key) => partitions.PartitionOf(key);

    public void Send(IActorContext context, in KeyCall call, KeyAnswer ended) =>
        Send(context, Open(context, new CallBatch(count: 1, ended) { Next = 1 }), at: 0, call);

    public void SendToRecord(IActorContext context, TransactionOperation step, RecordAnswer answer) =>
        SendToRecord(context, step, Majority, answer);

    public void SendToRecord(IActorContext context, TransactionOperation step, RequestOptions options, RecordAnswer answer) =>
        Send(context, KeyCall.Of(step, options), (then, call) => answer(
            then, call.Result.ValueOrDefault is { } reply ? DecisionRecord.Decode(reply.Results[0].Reply) : null, call.Result.Error));

    /// <summary>Sends a release or a renewal, whose loss costs only time.</summary>
    public void Tell(IActorContext context, StoreKey key, TransactionVerb verb, TransactionId id) =>
        Send(context, KeyCall.Of(key, new TransactionOperation(verb, id), Majority), static (_, _) => { });

    /// <inheritdoc cref="Tell(IActorContext, StoreKey, TransactionVerb, TransactionId)"/>
    public void Tell(IActorContext context, Participant to, TransactionVerb verb, TransactionId id) =>
        Send(context, KeyCall.Of(to, new TransactionOperation(verb, id), Majority), static (_, _) => { });

    public void OnResponse(IActorContext context, GatewayOperationResponse done)
    {
        if (Find(done.Ticket, out int at) is { } batch)
            End(context, batch, at, done.Result.Error ?? Decode(batch.Calls[at].Call.Step, done.Result.Value.Reply), done.Receipt);
    }

    public void OnResponse(IActorContext context, StepsResponse response)
    {
        foreach (ref readonly StepDone done in response.Results.AsSpan())
        {
            // The step may have been given up, or be on another way by now.
            if (Find(done.Ticket, out int at) is not { } batch || batch.Calls[at] is not (var call, { Way: StepWay.InBatch } sent))
                continue;
            if (done.Result is not { } result)
            {
                OnTurnedBack(context, batch, at);
                continue;
            }

            sent.Route?.OnHeard(context.Now, response.Now);
            WriteReceipt? receipt = !call.Options.WithoutContext && result.ValueOrDefault is { Change: not null } written
                ? Sender.ReceiptOf(call.Key, written)
                : null;
            if (result.Error is { } error)
                Fail(context, batch, at, error);
            else
                End(context, batch, at, done.Reply ?? Decode(call.Step, result.Value.Reply), receipt);
        }
    }

    /// <summary>Sends the steps that have waited for this route, in their order.</summary>
    public void OnRoute(IActorContext context, RouteResponse found)
    {
        List<(ulong Ticket, int Partition)> due = _unrouted.FindAll(one => one.Partition == found.Partition);
        _unrouted.RemoveAll(one => one.Partition == found.Partition);
        routes.AreStepsWaiting = _unrouted.Count > 0;
        foreach ((ulong ticket, _) in due)
        {
            if (Find(ticket, out int at) is not { } batch)
                continue;
            if (found.Primary is null)
                Fail(context, batch, at, OrderErrors.NoMajority());
            else
                SendAgain(context, batch, at, Resend.AnyWay);
        }
    }

    /// <summary>Gives up the steps whose primary is unknown, unreachable or too late.</summary>
    public void OnTick(IActorContext context)
    {
        _byAge.RemoveAll(static batch => batch.Open == 0);
        foreach (CallBatch batch in _byAge.ToArray())
        {
            for (int at = 0; at < batch.Calls.Length; at++)
            {
                SentStep sent = batch.Calls[at].Sent;
                if (sent.Way == StepWay.Unrouted && context.Now >= sent.Deadline)
                    Fail(context, batch, at, OrderErrors.NotBegun());
                else if (sent.Way == StepWay.InBatch && IsLost(sent, context.Now))
                    Fail(context, batch, at, OrderErrors.NotConfirmed((sent.Route?.Way.Owner ?? context.Self.Node).Name));
            }
        }

        // A search that runs out of time has no response.
        _unrouted.RemoveAll(one => Find(one.Ticket, out _) is null);
        routes.AreStepsWaiting = _unrouted.Count > 0;
    }

    private static KvResult<TransactionReply> Decode(TransactionOperation step, ReadOnlyMemory<byte> bytes)
    {
        int results = step.IsOnRecord ? 1 : step.Verb == TransactionVerb.Await ? 0 : step.Commands.Count;
        int least = step.Verb is TransactionVerb.Hold or TransactionVerb.Run ? Math.Min(1, results) : results;
        return TransactionCodec.DecodeReply(bytes) is { } reply && reply.Results.Count >= least && reply.Results.Count <= results
            ? reply
            : TransactionErrors.Unreadable() with { Outcome = KvOutcome.Indeterminate };
    }

    // Numbers start at random, so that no response to an earlier process counts.
    private CallBatch Open(IActorContext context, CallBatch batch)
    {
        batch.Number = _lastBatch = (_lastBatch == 0 ? (context.Random.NextUInt64() >> 1) / CallBatch.Tickets : _lastBatch) + 1;
        _batches.Add(batch.Number, batch);
        _byAge.Add(batch);
        return batch;
    }

    private CallBatch? Find(ulong ticket, out int at)
    {
        at = (int)(ticket % WindowMax);
        return _batches.TryGetValue(ticket / CallBatch.Tickets, out CallBatch? batch) && batch.IsOpen(at, ticket) ? batch : null;
    }

    private void SendNext(IActorContext context, CallBatch batch)
    {
        while (batch is { Open: < WindowMax, OpenBytes: < WindowBytesMax, Failures: < WindowMax } && batch.Next < batch.Count)
        {
            if (batch.CallOf!(batch.Next++) is { } call)
                Send(context, batch, batch.TakePlace(), call);
        }

        if (batch.Open > 0 || !_batches.Remove(batch.Number))
            return;
        if (batch.CountedIn is { } epoch)
            context.Send(context.Self with { Role = ActorRole.Gateway }, new RequestEnded(RequestKind.Forward, Latency: null, epoch));
        batch.Done?.Invoke(context);
    }

    private void Send(IActorContext context, CallBatch batch, int at, in KeyCall call)
    {
        // Past this bound the gateway's own applies, which sheds the load.
        SentStep sent = _calls < gateway.RequestsMax ? Sender.Send(context, call, batch.TicketOf(at), deadline: null) : default;
        (batch.Open, batch.OpenBytes, _calls) = (batch.Open + 1, batch.OpenBytes + call.WrittenBytes, _calls + 1);
        Follow(context, batch, at, call, sent);
    }

    // The step has certainly not run.
    private void OnTurnedBack(IActorContext context, CallBatch batch, int at)
    {
        bool staysInBatches = !batch.Calls[at].Call.Key.IsStrong;
        if (staysInBatches && batch.Calls[at].Sent.Route is { } route)
            routes.Forget(route);
        SendAgain(context, batch, at, staysInBatches ? Resend.ByRoute : Resend.Single);
    }

    private void SendAgain(IActorContext context, CallBatch batch, int at, Resend way)
    {
        (KeyCall call, TimeSpan deadline) = (batch.Calls[at].Call, batch.Calls[at].Sent.Deadline);
        if (context.Now >= deadline)
        {
            Fail(context, batch, at, OrderErrors.NotBegun());
            return;
        }

        SentStep sent = way == Resend.Single ? default : Sender.Send(context, call, batch.TicketOf(at), deadline, way == Resend.AnyWay);
        TimeSpan left = deadline - context.Now > TimeoutMin ? deadline - context.Now : TimeoutMin;
        Follow(context, batch, at, sent.Way == StepWay.Single ? call with { Options = call.Options with { Timeout = left } } : call, sent);
    }

    private void Follow(IActorContext context, CallBatch batch, int at, in KeyCall call, SentStep sent)
    {
        batch.Calls[at] = new OpenCall(call, sent);
        if (sent.Way == StepWay.Single)
            _single.Send(context, call, batch.TicketOf(at));
        if (sent.Way == StepWay.Unrouted || sent.IsWide)
            Count(batch);
        if (sent.Way != StepWay.Unrouted)
            return;
        _unrouted.Add((batch.TicketOf(at), PartitionOf(call.Key)));
        routes.AreStepsWaiting = true;
    }

    // A polite stop waits for the gateway's requests, and so does the next ring. A majority follows the primary's ring, but a larger W
    // was chosen for the N of this one.
    private void Count(CallBatch batch)
    {
        if (batch.CountedIn is not null)
            return;
        batch.CountedIn = adoption.Ring!.Epoch;
        adoption.Begin();
    }

    private void Fail(IActorContext context, CallBatch batch, int at, KvError error)
    {
        context.Count(Counter.QuorumFailures, error.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
        KvError? cause = error.Code == KvErrorCode.NotEnoughReplicas ? Sender.DatacenterRefusalOf(context, batch.Calls[at].Call) : null;
        End(context, batch, at, cause ?? error, receipt: null);
    }

    private void End(IActorContext context, CallBatch batch, int at, KvResult<TransactionReply> result, WriteReceipt? receipt)
    {
        var ended = new KeyCallEnded(result, receipt, batch.Calls[at].Call.To, batch.Calls[at].Call.Step.Verb);
        batch.OpenBytes -= batch.Calls[at].Call.WrittenBytes;
        (batch.Calls[at], batch.Failures, _calls) = (default, result.IsSuccess ? 0 : batch.Failures + 1, _calls - 1);
        batch.Ended(context, ended);
        batch.Open--;
        batch.ReturnPlace(at);
        SendNext(context, batch);
    }

    // Even a response of this loop may be dropped: one that waits for woken clients passes the inbox of another.
    private bool IsLost(SentStep sent, TimeSpan now) =>
        sent.Route is { } route ? routes.Review(route, sent.At, sent.Deadline, now).IsLost : now > sent.Deadline + gateway.Timeout;
}
