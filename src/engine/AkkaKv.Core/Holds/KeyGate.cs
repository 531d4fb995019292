using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>Decides which request of a key runs next: that of its holder, then a blocked client, then the others. See ADR 103.</summary>
/// <remarks>
/// A transaction passes the <see cref="HoldStage"/>s here, and then applies or discards its intent. All others wait in the
/// <see cref="Contention"/>. Invariants: submitted requests run in their order, so a hold begins after all earlier writes. A successor
/// exists only beside a holder with a result, and stores nothing until it is the holder.
/// </remarks>
internal sealed class KeyGate(HoldTable table, StoreKey key)
{
    // The gate's own reads use its quorum. Null while only a hold of this event loop has used the key.
    private KeyRequest? _latest;

    // Null until more than the holder uses the key. Most gates end before that.
    private Contention? _contention;
    private KeyHold? _hold;

    // It runs while the holder commits.
    private KeyHold? _successor;

    // The step that would commit the successor.
    private KeyRequest? _postponed;

    public StoreKey Key => key;

    public long BytesMax => table.BytesMax;

    public bool IsHeld => _hold is not null || IsServing;

    public bool IsIdle => _hold is null && _contention is null or { IsIdle: true };

    public bool IsContended => _contention is not null;

    /// <summary>Others wait for its deadlines, or the replica would free its draft. Any other gate may skip ticks.</summary>
    public bool NeedsEachTick => IsContended || _hold?.Draft?.Large is not null;

    /// <summary>Its position among the gates of its table; -1 once it has left.</summary>
    public int Place { get; set; }

    public bool GetsEachTick { get; set; }

    public bool Withholds => _hold is null && IsServing;

    private bool IsServing => _hold?.IsWakeUp ?? _contention is { IsServing: true };

    private bool HasWaiters => _contention is { Waiters.Count: > 0 };

    private Contention Others => _contention ??= new(table.WaitingMax);

    public void Add(IActorContext context, KeyRequest request)
    {
        _latest = request;

        // A coordinator that has forgotten the transaction answers a question with a release. Its other holds must then lapse.
        KeyHold? own = request.Step is not { } step ? null
            : step.Verb == TransactionVerb.Release ? HoldOf(step.Id) : Renew(context, step.Id);
        switch (request.Step?.Verb)
        {
            case null when request.KeepsOrder: Others.Enqueue(context, request); break;
            case null: request.Submit(context); break;
            case TransactionVerb.Hold: OnHold(context, request, own); break;
            case TransactionVerb.Run: OnStepOfHolder(context, request, own); break;
            case >= TransactionVerb.Confirm and <= TransactionVerb.Prepare: OnStepOfHolder(context, request, own); break;
            case TransactionVerb.Apply or TransactionVerb.Discard: OnOutcome(context, request, own); break;
            case TransactionVerb.Release: Release(context, request, own); break;
            case TransactionVerb.Renew: request.Reply(context, TransactionReply.Empty); break;
            case TransactionVerb.Fence: Fence(context, request); break;
            case TransactionVerb.Execute when own is not null: Access(context, request, own); break;
            case TransactionVerb.Execute or TransactionVerb.Peek or TransactionVerb.Validate: Others.Enqueue(context, request); break;
            case TransactionVerb.Await: Others.Await(context, request, isWoken: own is not null); break;
            case TransactionVerb.Serve: _hold?.DefersWaiters = false; Others.Turn.Begin(context, request); break;
            default: Access(context, request, ends: null); break; // A step of a decision record needs no hold.
        }
    }

    /// <summary>Holds the key of a new gate without a request, and runs commands on its value.</summary>
    public KvResult<TransactionReply> Hold(IActorContext context, TransactionOperation step, HeldValue value)
    {
        Invariant.Require(_hold is null && _contention is null, "a hold without a request overtakes nothing", Key);
        _hold = new KeyHold(context, step.Id, via: null);
        return Open(context, step, _hold, new KeyDraft(context, value));
    }

    /// <returns>The hold of the transaction; null for none.</returns>
    public KeyHold? Renew(IActorContext context, TransactionId id)
    {
        KeyHold? own = HoldOf(id);
        own?.Renew(context.Now);
        return own;
    }

    public void TakeBack(IActorContext context, KeyRequest request)
    {
        _latest ??= request;
        Others.TakeBack(context, request);
        table.Schedule(context, this);
    }

    public void Respond(IActorContext context, Address to, Message response)
    {
        if (Withholds)
            Others.Turn.Withhold(to, response, context.Now);
        else
            context.Send(to, response);
    }

    /// <summary>Lets those continue that have waited, as far as the key is free.</summary>
    public void Continue(IActorContext context)
    {
        if (_contention is not { } others)
            return;

        // The successor has become the holder, or has ended.
        if (_successor is null && TakePostponed() is { } commit)
            Add(context, commit);
        if (!IsServing && (_hold is null || !HasWaiters))
            others.Turn.End(context);
        if (others.Turn.IsDeferred && _hold is null && others.Waiting.TakeWoken() is { } move)
            Start(context, move);
        while (_hold is null && others.HasNext)
        {
            if (others.Inspection.IsDue)
                others.Inspection.Begin(context, _latest!, OnInspected);
            else
                Start(context, others.Waiting.TakeNext());
        }

        if (_hold is { Draft.HasResult: true, IsWakeUp: false } && _successor is null && !HasWaiters && !Key.IsStrong
            && others.Waiting.HasSuccessor)
            BeginSuccessor(context, others.Waiting.TakeNext(), _hold.Draft);
        if ((_successor ?? _hold) is { Stage: HoldStage.Open, IsWanted: false } hold && others.Waiting.HasOlderThan(hold.Id))
            hold.Notify(context, Key, HoldEvent.Wanted);
    }

    public void OnTick(IActorContext context)
    {
        if (context.Now >= _postponed?.Deadline)
            TakePostponed()!.TimeOut(context);
        _contention?.OnTick(context);
        if (_hold is not { } hold || hold.TryKeep(context, Key, othersWait: _successor is not null || _contention is { OthersWait: true }))
            return;

        // Its node is probably down, and each of its further requests would hold the key as long.
        Drop(_successor);
        Others.Dismiss(context, id => id.Coordinator.Node == hold.Id.Coordinator.Node);
        Abandon(context, hold);
    }

    public void Close(IActorContext context)
    {
        TakePostponed()?.Answer(context, result: null);
        _contention?.Close(context);
    }

    // A woken client has its hold already, but no draft. Any other holder that asks again lets the waiting requests go first.
    private void OnHold(IActorContext context, KeyRequest request, KeyHold? own)
    {
        if (own is { Stage: HoldStage.Reading })
        {
            Read(context, request, own);
        }
        else if (_hold is null && _contention is null or { LetsPass: true })
        {
            Start(context, request);
        }
        else
        {
            Drop(own);
            Others.Enqueue(context, request);
        }
    }

    // A successor runs commands, but finishes only as the holder.
    private void OnStepOfHolder(IActorContext context, KeyRequest request, KeyHold? own)
    {
        if (own is not { Stage: HoldStage.Open } || _postponed?.Step!.Id == own.Id)
            request.Fail(context, TransactionErrors.Conflict);
        else if (request.Step!.Verb == TransactionVerb.Run)
            request.Reply(context, Run(context, request.Step, own));
        else if (own == _successor)
            _postponed = request;
        else
            Finish(context, request, own);
    }

    // Only the holder's own application reuses its draft. The intent of the successor then follows at once, and shares that write.
    private void OnOutcome(IActorContext context, KeyRequest request, KeyHold? own)
    {
        TransactionOperation step = request.Step!;
        if (step.Verb != TransactionVerb.Apply || own is null || own.Decision != step.Decision)
        {
            Access(context, request, _hold?.Decision == step.Decision ? _hold : own);
            return;
        }

        request.Submit(context, new ApplyAccess(this, request, own) { IsFollowed = _postponed is not null });
        if (_successor is not null)
            Drop(own);
    }

    private KeyHold? HoldOf(TransactionId id) => _hold?.Id == id ? _hold : _successor?.Id == id ? _successor : null;

    private KeyRequest? TakePostponed()
    {
        (KeyRequest? request, _postponed) = (_postponed, null);
        return request;
    }

    private void Start(IActorContext context, KeyRequest request)
    {
        if (request.Step is { Verb: TransactionVerb.Hold, Id: var id })
        {
            _hold = new KeyHold(context, id, request.Via);
            if (!request.Step.ReadsMajority && request.PeekOwnCopy(context) is { Intent.IsEmpty: true } value)
                request.Reply(context, Open(context, request.Step, _hold, new KeyDraft(context, value)));
            else
                Read(context, request, _hold);
            return;
        }

        if (request.Writes)
            _contention?.WakeWaiters();
        if (request.Step is null)
            request.Submit(context);
        else
            Access(context, request, ends: null);
    }

    private void Read(IActorContext context, KeyRequest request, KeyHold hold) => request.Submit(
        context, new ReadAccess(AccessRules.ModeOf(request.Step!), (then, result, found) => OnRead(then, request, hold, result, found)));

    private void OnRead(IActorContext context, KeyRequest request, KeyHold hold, KvResult<OperationResult>? result, HeldValue? found)
    {
        if (found is null)
        {
            End(context, request, hold, result);
        }
        else if (_hold != hold || hold.Stage != HoldStage.Reading || !found.Intent.IsEmpty)
        {
            // An intent in the own copy may be old.
            bool waits = _hold == hold && request.Step!.ReadsMajority;
            End(context, request, hold, (KvResult<OperationResult>)(waits ? TransactionErrors.Unsettled : TransactionErrors.Conflict));
        }
        else
        {
            request.Reply(context, Open(context, request.Step!, hold, new KeyDraft(context, found)));
            Resume(context);
        }
    }

    /// <param name="ends">The hold that ends with the request.</param>
    private void Access(IActorContext context, KeyRequest request, KeyHold? ends) =>
        request.Submit(context, new StepAccess(this, request, ends));

    private void BeginSuccessor(IActorContext context, KeyRequest request, KeyDraft predecessor)
    {
        Invariant.Require(_postponed is null, "the step of an earlier successor has ended", Key);
        _successor = new KeyHold(context, request.Step!.Id, request.Via);
        request.Reply(context, Open(context, request.Step, _successor, predecessor.Successor(context)));
    }

    private KvResult<TransactionReply> Open(IActorContext context, TransactionOperation step, KeyHold hold, KeyDraft draft)
    {
        hold.BecomeOpen(draft);
        hold.DefersWaiters = !hold.IsWakeUp && HasWaiters && (step.IsWoken || Others.Waiters.UseOtherKeys);
        return Run(context, step, hold);
    }

    private KvResult<TransactionReply> Run(IActorContext context, TransactionOperation step, KeyHold hold)
    {
        KvResult<TransactionReply> done = hold.Draft!.Run(context, step.Commands, table.BytesMax);
        return done.ValueOrDefault is { } reply && (HasWaiters || hold.DefersWaiters || hold.Draft.NeedsRead)
            ? reply with { HasBlockedClients = HasWaiters, DefersWaiters = hold.DefersWaiters, NeedsRead = hold.Draft.NeedsRead }
            : done;
    }

    private void Finish(IActorContext context, KeyRequest request, KeyHold hold)
    {
        Invariant.Require(hold == _hold, "only the holder writes", Key);
        (TransactionOperation step, KeyDraft draft) = (request.Step!, hold.Draft!);
        KvResult<TransactionReply> last = draft.Run(context, step.Commands, table.BytesMax);
        if ((last.Error ?? AccessRules.RefusalOf(last.Value, step.Commands.Count)) is { } refusal)
        {
            request.Fail(context, refusal);
            return;
        }

        hold.BecomeFinishing(step);
        KeyHold? ends = step.Verb is TransactionVerb.Prepare or TransactionVerb.Confirm ? null : hold;
        request.Submit(context, new FinishAccess(this, request, ends, draft, last.Value));
    }

    // An intent that is in the queue comes before this read. Any other must fail, or else:
    // 1. Recovery finds no intent, and aborts the staged transaction.
    // 2. The late prepare stores its intent.
    // 3. The coordinator has all its intents and its staged record, and acknowledges the commit.
    private void Fence(IActorContext context, KeyRequest request)
    {
        ulong holder = request.Step!.Version;
        if (_successor?.Id.Number == holder)
            Drop(_successor);
        if (_hold is { Decision: null } && _hold.Id.Number == holder)
            Drop(_hold);
        Access(context, request, ends: null);
    }

    public void End(IActorContext context, KeyRequest request, KeyHold? hold, KvResult<OperationResult>? result)
    {
        // After a refusal the intent is still there. Without the pause, settling it again would fill the turn of the event loop.
        if (request.Step!.Verb is TransactionVerb.Apply or TransactionVerb.Discard && result is { IsSuccess: true })
            _contention?.Inspection.EndPause();
        if (request.Step.Verb == TransactionVerb.Apply)
            _contention?.WakeWaiters();
        if (request.Step.Verb == TransactionVerb.Apply && hold == _hold && hold is { DefersWaiters: true, Draft.HasChanges: true })
            Others.Turn.Defer(context.Now);

        // A blocked client does not wait for those after it.
        if (hold is { IsWakeUp: false })
            Drop(hold);
        if (ReferenceEquals(result?.Error, TransactionErrors.Unsettled))
            table.TakeBack(context, request);
        else
            request.Answer(context, result);
        Drop(hold);
        Resume(context);
    }

    public void Resume(IActorContext context)
    {
        if (_hold is null || _postponed is not null || _contention?.Waiting.Count > 0)
            table.Schedule(context, this);
    }

    private void Release(IActorContext context, KeyRequest request, KeyHold? own)
    {
        request.Reply(context, TransactionReply.Empty);
        _contention?.Dismiss(context, request.Step!.Id.Equals);
        if (own is not null)
            Abandon(context, own);
    }

    private void Abandon(IActorContext context, KeyHold hold)
    {
        if (hold.Decision is { } decision)
            IntentAbandoned.Report(context, Key, decision);
        Drop(hold);
    }

    private void Drop(KeyHold? hold)
    {
        _successor = hold == _successor ? null : _successor;
        if (hold is null || hold != _hold)
            return;
        (_hold, _successor) = (_successor, null);
        _contention?.WakeWaiters();
    }

    private void OnInspected(IActorContext context, HeldValue? value)
    {
        if (value is not null)
            _hold ??= Others.Waiters.Wake(context, Key, value, Others.Turn);
        table.Schedule(context, this);
    }
}
