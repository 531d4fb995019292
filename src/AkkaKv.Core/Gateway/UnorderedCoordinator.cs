using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>Runs an operation that no primary can order, as a read and a write by the request's own quorums. See ADR 102.</summary>
/// <remarks>
/// The write replaces only what the read has found. Where the user does without an order, both happen within a turn of the key, and any
/// command runs. Elsewhere a command whose result a concurrent one could undo is refused.
/// </remarks>
/// <param name="deadline">On the monotonic clock.</param>
public sealed class UnorderedCoordinator(OrderedCall call, int valueBytesMax, TimeSpan deadline) : Actor
{
    private const int ReadsMax = 3;

    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    private Stage _stage;
    private TimeSpan _deadline = deadline;
    private Address _replyTo = call.Plan.ReplyTo;
    private TurnLease? _turn;
    private UnorderedBatch? _batch;
    private int _reads;
    private long _largeBytes;
    private CausalContext? _seen;
    private CommandEffect? _effect;
    private PutRequest? _put;

    private enum Stage
    {
        /// <summary>The key's turn has not come. Only now do other commands join its batch.</summary>
        Waiting,

        /// <summary>The gateway has a read. No write has had an effect.</summary>
        Reading,

        /// <summary>A transaction has the value. Only its message ends this stage.</summary>
        Holding,

        /// <summary>The gateway has a write.</summary>
        Writing,
    }

    /// <summary>It shares its turn with no other command.</summary>
    internal bool IsAlone { get; init; }

    private RequestPlan Plan => call.Plan;

    private bool ChangesKey => call.Operation is CommandOperation { IsRead: false } or UnorderedHold;

    private bool RunsAnyCommand => ChangesKey && OrderPolicy.TakesTurns(call.Need, Plan.Ring);

    /// <summary>The user has chosen that one node is enough.</summary>
    private bool MayBeAlone => ChangesKey && call is { Need: OrderNeed.Optional, Plan.Quorum.W: 1 };

    private bool IsEffectBounded => RunsAnyCommand && _largeBytes == 0 && call.Operation is CommandOperation { Overwrites: false };

    private bool IsShared => _batch is { HasFollowers: true };

    public override void Start(IActorContext context)
    {
        if (call.Operation is UnorderedHold hold && call.Need > hold.NeedMax)
            Fail(context, TransactionErrors.Conflict);
        else if (RunsAnyCommand || (MayBeAlone && call.Operation is CommandOperation))
            AwaitTurn(context);
        else if (call.Need == OrderNeed.Required || call.Operation is not (CommandOperation or WriteOperation))
            Fail(context, Plan.Ring.HasPrimaries ? OrderErrors.NoMajority() : OrderErrors.NoPrimaries());
        else
            Begin(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TurnResponse or TurnLease.Due when _stage == Stage.Waiting && context.Now >= _deadline:
                Fail(context, OrderErrors.NoTurn());
                break;
            case TurnLease.Due: _turn!.Request(context); break;
            case TurnResponse turn when _turn is not null: OnTurn(context, turn); break;
            case GetResponse { Result.Error.Code: KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge } when IsShared:
                ReadAlone(context);
                break;
            case GetResponse { Result.Error: { Code: KvErrorCode.ObjectTooLarge } large } when IsEffectBounded:
                ReadLarge(context, large.ObjectBytes);
                break;
            case GetResponse { Result.Error: { } error }: Fail(context, error); break;
            case GetResponse read: OnRead(context, read.Result.Value); break;
            case UnorderedWriteRequest write: OnCommit(context, write); break;
            case UnorderedCheckRequest check: context.Send(check.ReplyTo, new UnorderedCheckResponse(_turn!.IsHeld(context))); break;
            case UnorderedHoldEnded: Stop(context); break;
            case PutResponse { Result.Error: { } error } when _stage == Stage.Writing: OnWriteFailed(context, error); break;
            case PutResponse written when _stage == Stage.Writing: OnWritten(context, written.Result.Value); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void AwaitTurn(IActorContext context)
    {
        if ((context.Now >= _deadline ? OrderErrors.NoTurn() : Plan.Shortage(needed: 1)) is { } error)
        {
            Fail(context, error);
            return;
        }

        bool mayShare = RunsAnyCommand && !IsAlone && call.Operation is CommandOperation { Bytes: <= UnorderedBatch.BytesMax };
        if (mayShare && (_batch = UnorderedBatch.OpenOrJoin(context, call, valueBytesMax, _deadline)) is null)
        {
            context.Stop();
            return;
        }

        _turn = new TurnLease(Plan, (call.Operation as UnorderedHold)?.Verb ?? TurnVerb.Wait);
        _turn.Request(context);
    }

    private void OnTurn(IActorContext context, TurnResponse response)
    {
        bool isRefused = !_turn!.OnResponse(context, response);
        if (_stage != Stage.Waiting)
            return;
        if (isRefused)
        {
            Fail(context, call.Operation is UnorderedHold { Verb: TurnVerb.Try } ? TransactionErrors.Conflict : OrderErrors.NoTurn());
        }
        else if (_turn.IsHeld(context))
        {
            // A write that began just before its deadline would have an unknown outcome, although all nodes are well.
            _deadline = context.Now + Plan.Quorum.Timeout;
            _batch?.Close(context);
            Read(context);
        }
    }

    private void Begin(IActorContext context)
    {
        _seen = (call.Request as GatewayPutRequest)?.Put.Context ?? (call.Request as GatewayDeleteRequest)?.Context;
        if (call is { Operation: WriteOperation, Request.Options.Order: WriteOrder.IfUnchanged })
            Write(context, (call.Request as GatewayPutRequest)?.Put);
        else
            Read(context);
    }

    private void Read(IActorContext context)
    {
        (_stage, _reads) = (Stage.Reading, _reads + 1);
        CommandQuery? atOwner = !IsShared && call.Operation is CommandOperation { Overwrites: false } command ? QueryOf(command) : null;
        int owners = RunsAnyCommand ? OwnersToMeet(context) : 0;
        RequestOptions read = OptionsOf(context) with
        {
            R = RepliesToRead(owners) ?? call.Request.Options.R,
            OwnersMin = owners,
            WithoutContext = false,
            WithoutValues = !IsShared && (call.Operation is WriteOperation || call.Operation.Overwrites),
            ForCommands = atOwner is null,
            Part = atOwner is null ? null : new PartQuery { Command = atOwner },
            ObjectBytesMax = call.Operation is UnorderedHold ? call.Request.Options.ObjectBytesMax
                : IsShared ? UnorderedBatch.BytesMax
                : IsEffectBounded ? LargeEffects.UncountedBytesMax : 0,
        };
        context.Send(Plan.Gateway, new GatewayGetRequest(call.Request.Key, read, context.Self, Plan.Key));
    }

    // The previous turn may have been another node's, so the read must meet its write even if R + W <= N. With fewer than W reachable
    // owners, that write may be on any one of them. After a refused update, the read must also meet the owner that has refused.
    private int OwnersToMeet(IActorContext context)
    {
        int reachable = ReachableOwners(context);
        bool readsAll = reachable < Plan.Quorum.W || _reads > 1 || call.Operation is UnorderedHold { ReadsAllOwners: true };
        return Math.Min(reachable, readsAll ? Plan.Quorum.N : Plan.Quorum.N - Plan.Quorum.W + 1);
    }

    private int? RepliesToRead(int owners) =>
        MayBeAlone && Plan.Shortage(Plan.Quorum.R) is not null ? Math.Max(owners, Plan.ReachableOwners)
        : owners > Plan.Quorum.R ? owners
        : null;

    // The plan is older than the wait for the turn.
    private int ReachableOwners(IActorContext context) => TurnOwners.Of(context).InOrder(Plan).Count();

    private void ReadAlone(IActorContext context)
    {
        _reads -= IsShared ? 1 : 0;
        _batch?.Dissolve(context);
        Read(context);
    }

    private void ReadLarge(IActorContext context, long bytes)
    {
        if (!LargeEffects.Of(context).TryEnter(bytes = Math.Max(bytes, LargeEffects.UncountedBytesMax)))
        {
            Fail(context, NodeErrors.Busy(context.Self.Node.Name));
            return;
        }

        (_largeBytes, _reads) = (bytes, _reads - 1);
        Read(context);
    }

    private void OnRead(IActorContext context, EntrySnapshot entry)
    {
        (_seen, long now) = (entry.Context, context.ClusterNow.ToUnixTimeMilliseconds());
        switch (call.Operation)
        {
            case UnorderedHold:
                _stage = Stage.Holding;
                context.Send(_replyTo, new UnorderedHoldResponse(context.Self, entry, now, context.Random.NextUInt64()));
                break;
            case CommandOperation when IsShared: OnRan(context, ValuePart.Absent with { Effect = _batch!.Run(context, entry) }); break;
            case CommandOperation { Overwrites: true } command:
                OnRan(context, CommandQueries.Run(QueryOf(command), found: [], _seen is not null, now, reservedBytes: 0));
                break;
            case CommandOperation: OnRan(context, entry.Part ?? ValuePart.Absent); break;
            default: Write(context, (call.Request as GatewayPutRequest)?.Put); break;
        }
    }

    private void OnRan(IActorContext context, KvResult<ValuePart> run)
    {
        _effect = run.ValueOrDefault?.Effect;
        if (_effect is null || !(_effect.Merges || RunsAnyCommand))
            Fail(context, run.Error ?? OrderErrors.NoMajority());
        else if (_effect.IsChanged)
            Write(context, _effect.Put);
        else
            End(context, new GatewayOperationResponse(new OperationResult(_effect.Reply)));
    }

    private CommandQuery QueryOf(CommandOperation command) =>
        new(command.Parts, command.IsResp3, valueBytesMax, (ulong)_deadline.Ticks) { HasTurn = RunsAnyCommand };

    private void OnCommit(IActorContext context, UnorderedWriteRequest write)
    {
        Invariant.Require(_stage == Stage.Holding, "a transaction writes a key once, after its read");
        (_replyTo, _deadline) = (write.ReplyTo, context.Now + Plan.Quorum.Timeout);
        Write(context, write.Put);
    }

    private void Write(IActorContext context, PutRequest? put)
    {
        if (_turn?.IsHeld(context) is false)
        {
            Fail(context, OrderErrors.NoTurn());
            return;
        }

        RequestOptions options = OptionsOf(context) with
        {
            Yields = ChangesKey && call.Need != OrderNeed.None,
            Mode = NeedsOwners(context) ? QuorumMode.Strict : call.Request.Options.Mode,
        };
        (_stage, _put, EntryKey key) = (Stage.Writing, put, call.Request.Key);
        context.Count(Counter.UnorderedWrites);
        if (put is not null)
            context.Send(Plan.Gateway, new GatewayPutRequest(key, put with { Context = _seen }, options, context.Self, Plan.Key));
        else if (_seen is not null)
            context.Send(Plan.Gateway, new GatewayDeleteRequest(key, _seen, options, context.Self, Plan.Key));
        else // A delete without a context would remove what others have written since the read.
            OnWritten(context, new WriteReceipt(Tag: null, Context: null, Siblings: 0, Quorum: null));
    }

    // The next turn's read does not find a hint, so no fallback replaces an owner that is only late. One of W is an owner in any case.
    private bool NeedsOwners(IActorContext context) => RunsAnyCommand && Plan.Quorum is { W: > 1, Named.IsByDatacenter: false }
        && ReachableOwners(context) >= Plan.Quorum.W && Plan.With(Plan.Quorum with { Strict = true }).WriteShortage() is null;

    private void OnWriteFailed(IActorContext context, KvError error)
    {
        switch (error.Outcome == KvOutcome.NotAttempted && ChangesKey ? error.Code : (KvErrorCode?)null)
        {
            // The value has expired since the command ran.
            case KvErrorCode.InvalidMetadata when _put?.ExpiresAt <= context.ClusterNow: Write(context, put: null); break;
            case KvErrorCode.ValueTooLarge when IsShared:
            case KvErrorCode.UpdateFailed when RunsAnyCommand && call.Operation is CommandOperation && _reads < ReadsMax:
                ReadAlone(context);
                break;
            default: Fail(context, error); break;
        }
    }

    private void OnWritten(IActorContext context, WriteReceipt receipt)
    {
        var result = new OperationResult(_effect?.Reply ?? default)
        {
            Change = CommandRun.KindOf(_put is null, _put?.ContentType),
            SiblingsReplaced = _effect?.SiblingsReplaced ?? 0,
        };
        End(context, call.Operation is WriteOperation ? new PutResponse(receipt) : new GatewayOperationResponse(result, receipt));
    }

    private RequestOptions OptionsOf(IActorContext context) => call.Request.Options with
    {
        Order = WriteOrder.Concurrent,
        Timeout = _deadline - context.Now > TimeoutMin ? _deadline - context.Now : TimeoutMin,
    };

    private void Fail(IActorContext context, KvError error) => End(context, call.ResponseOf(error));

    private void End(IActorContext context, Message response)
    {
        context.Send(_replyTo, _batch?.End(context, (GatewayOperationResponse)response) ?? response);
        Stop(context);
    }

    private void Stop(IActorContext context)
    {
        _turn?.Release(context);
        LargeEffects.Of(context).Leave(_largeBytes);
        context.Send(Plan.Gateway, new RequestEnded(RequestKind.Write, null, Plan.Epoch));
        context.Stop();
    }
}
