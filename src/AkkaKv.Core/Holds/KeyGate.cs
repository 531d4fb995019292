using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>Decides which request of a key runs next: that of its holder, then a blocked client, then the others. See ADR 99.</summary>
/// <remarks>Invariant: submitted requests run in their order. So a hold begins after all earlier writes.</remarks>
/// <param name="first">The gate's own reads use its quorum, and then that of the latest request.</param>
internal sealed class KeyGate(HoldTable table, KeyRequest first)
{
    private static readonly TimeSpan InspectionTimeout = TimeSpan.FromSeconds(1);

    private readonly List<KeyRequest> _waiting = [];
    private readonly KeyWaiters _waiters = new();
    private readonly WaiterTurn _turn = new();
    private KeyRequest _latest = first;
    private KeyHold? _hold;

    // It runs while the holder commits. The step that would commit it waits until it is the holder.
    private KeyHold? _successor;

    // The read that must come before the next request: for the blocked clients, or to find an intent.
    private AccessMode? _inspection;
    private bool _isInspecting;
    private TimeSpan _inspectedAt;

    // Requests wait for the next tick, or until the intent is settled.
    private bool _isPaused;
    private DecisionId? _unsettled;
    private int _takenBack;

    public StoreKey Key => _latest.Key;

    public bool IsIdle => _hold is null && !_isInspecting && _waiting.Count + _waiters.Count == 0 && _turn.IsIdle;

    private bool IsServing => _hold?.IsOffer ?? (_waiters.Count > 0 && !_turn.IsDeferred && (_isInspecting || _inspection is not null));

    public void Add(IActorContext context, KeyRequest request)
    {
        _latest = request;
        KeyHold? own = request.Step is not { Id: var id } ? null : _hold?.Id == id ? _hold : _successor?.Id == id ? _successor : null;
        own?.Renew(context.Now);
        switch (request.Step?.Verb)
        {
            case null when !request.KeepsOrder: request.Submit(context); break;
            case TransactionVerb.Hold when own is { HasRead: false }: Read(context, request, own); break;
            case TransactionVerb.Hold: Drop(own); Enqueue(context, request); break;
            case TransactionVerb.Execute when own is not null: Access(context, request, own); break;
            case null or TransactionVerb.Execute or TransactionVerb.Peek or TransactionVerb.Validate: Enqueue(context, request); break;
            case TransactionVerb.Await: Await(context, request, isOffered: own is not null); break;
            case TransactionVerb.Serve: _hold?.DefersWaiters = false; _turn.Begin(context, request); break;
            case TransactionVerb.Renew: request.Reply(context, TransactionReply.Empty); break;
            case TransactionVerb.Release: Release(context, request, own); break;
            case TransactionVerb.Apply when own is not null && own.Decision == request.Step.Decision: Apply(context, request, own); break;
            case TransactionVerb.Apply or TransactionVerb.Discard or >= TransactionVerb.OpenRecord:
                Access(context, request, _hold?.Decision == request.Step.Decision ? _hold : own);
                break;
            case var _ when own is not { HasRead: true, Decision: null, IsSealed: false }:
                request.Fail(context, TransactionErrors.Conflict);
                break;
            case TransactionVerb.Run: request.Reply(context, own.Run(context, request.Step.Commands, table.BytesMax)); break;
            case var _ when own == _successor: _waiting.Insert(0, request); break;
            default: Finish(context, request, own); break;
        }
    }

    public void TakeBack(IActorContext context, KeyRequest request)
    {
        _waiting.Insert(Math.Min(_takenBack++, _waiting.Count), request);
        _turn.Begin(context, serve: null);
        _inspection = AccessMode.ReadFirst;
        table.Schedule(context, this);
    }

    public void Respond(IActorContext context, Address to, Message response)
    {
        if (IsServing && _hold is null)
            _turn.Withhold(to, response, context.Now);
        else
            context.Send(to, response);
    }

    public void Continue(IActorContext context)
    {
        if (_successor is null)
            ResumeCommit(context);
        if (!IsServing && (_hold is null || _waiters.Count == 0))
            _turn.End(context);
        if (_turn.IsDeferred && _hold is null && _waiting.Find(static one => one.Step is { IsWoken: true }) is { } move)
        {
            _waiting.Remove(move);
            Start(context, move);
        }

        while (_hold is null && !_isInspecting && !_isPaused && !_turn.IsDeferred
            && _waiting.Count + (_inspection is null ? 0 : _waiters.Count) > 0)
        {
            if (_inspection is { } mode)
                Inspect(context, mode);
            else
                Start(context, TakeNext());
        }

        if (_hold is { IsSealed: true, IsOffer: false } && _successor is null && _waiters.Count == 0 && !Key.IsStrong)
            PassOn(context, _hold);
        if ((_successor ?? _hold) is { HasRead: true, IsWanted: false, Decision: null } hold
            && _waiting.Exists(request => request.Step is { Verb: TransactionVerb.Hold } step && step.Id.IsOlderThan(hold.Id)))
            hold.Notify(context, Key, HoldEvent.Wanted);
    }

    public void OnTick(IActorContext context)
    {
        _isPaused = false;
        _waiters.Expire(context.Now);
        _turn.OnTick(context);
        Remove(request => context.Now >= request.Deadline).ForEach(late => late.TimeOut(context));
        if (_hold is not { } hold
            || hold.TryKeep(context, Key, othersWait: _successor is not null || _waiting.Count + _waiters.Count > 0))
            return;

        // Its node is probably down, and each of its further requests would hold the key as long.
        NodeId node = hold.Id.Coordinator.Node;
        _waiters.RemoveAllOf(node);
        Drop(_successor);
        Remove(request => request.Step?.Id.Coordinator.Node == node).ForEach(other => other.Fail(context, TransactionErrors.Conflict));
        Abandon(context, hold);
    }

    public void Close(IActorContext context)
    {
        Remove(static _ => true).ForEach(request => request.Answer(context, result: null));
        _turn.End(context);
    }

    private void Enqueue(IActorContext context, KeyRequest request)
    {
        if (_waiting.Count < table.WaitingMax)
            _waiting.Add(request);
        else
            request.Fail(context, NodeErrors.Busy(context.Self.Node.Name));
    }

    // Transactions take all their keys in the order of their ages, so they rarely wait for each other in a cycle.
    private KeyRequest TakeNext()
    {
        int next = 0;
        for (int at = 1; at < _waiting.Count && _waiting[0].Step?.Verb == TransactionVerb.Hold; at++)
            next = _waiting[at].Step is { Verb: TransactionVerb.Hold } step && step.Id.IsOlderThan(_waiting[next].Step!.Id) ? at : next;
        KeyRequest request = _waiting[next];
        _waiting[next] = _waiting[0];
        _waiting.RemoveAt(0);
        _takenBack = 0;
        return request;
    }

    private void Start(IActorContext context, KeyRequest request)
    {
        if (request.Step is { Verb: TransactionVerb.Hold, Id: var id })
        {
            Read(context, request, _hold = new KeyHold(id, request.Via, context.Now));
            return;
        }

        if (request.Writes)
            WakeWaiters();
        if (request.Step is null)
            request.Submit(context);
        else
            Access(context, request, ends: null);
    }

    private void Read(IActorContext context, KeyRequest request, KeyHold hold)
    {
        HeldValue? found = null;
        AccessMode mode = AccessRules.ModeOf(request.Step!);
        request.Submit(context, new KeyAccess(mode, (_, value) => AccessRules.Unchanged(found = value), OnRead));

        void OnRead(IActorContext then, KvResult<OperationResult>? result)
        {
            if (result is not { IsSuccess: true })
            {
                End(then, request, hold, result);
            }
            else if (_hold != hold || !found!.Intent.IsEmpty)
            {
                // An intent in the own copy may be old.
                bool waits = _hold == hold && request.Step!.ReadsMajority;
                End(then, request, hold, (KvResult<OperationResult>)(waits ? TransactionErrors.Unsettled : TransactionErrors.Conflict));
            }
            else
            {
                hold.Begin(found);
                Grant(then, request, hold);
                Resume(then);
            }
        }
    }

    /// <param name="ends">The hold that ends with the request.</param>
    private void Access(IActorContext context, KeyRequest request, KeyHold? ends) => request.Submit(context, new KeyAccess(
        AccessRules.ModeOf(request.Step!),
        (then, value) => AccessRules.Apply(then, value, request.Step!, table.BytesMax),
        (then, result) => End(then, request, ends, result)));

    // A WATCH needs the version of a stored value.
    private void PassOn(IActorContext context, KeyHold hold)
    {
        if (_waiting is not [{ Step.Verb: TransactionVerb.Hold }, ..] || _waiting.Exists(static other =>
            other.Step is { ReadsMajority: true } or { Commands: [{ Request.Name: TransactionSteps.VersionName }, ..] }))
            return;
        KeyRequest request = TakeNext();
        var next = new KeyHold(request.Step!.Id, request.Via, context.Now);
        if (next.TryBeginAfter(context, hold))
            Grant(context, request, _successor = next);
        else
            request.Fail(context, TransactionErrors.Conflict);
    }

    private void Apply(IActorContext context, KeyRequest request, KeyHold hold)
    {
        request.Submit(context, new KeyAccess(
            AccessMode.Repeatable,
            (then, value) => AccessRules.ApplyHeld(then, value, hold, request.Step!),
            (then, result) => End(then, request, hold, result))
        {
            IsFollowed = _waiting.Exists(Commits),
        });
        if (_successor is not null)
            Drop(hold);
    }

    private static bool Commits(KeyRequest request) => request.Step?.Verb is >= TransactionVerb.Confirm and <= TransactionVerb.Prepare;

    // The successor has become the holder, or has ended.
    private void ResumeCommit(IActorContext context)
    {
        if (_waiting.Exists(Commits))
            Remove(Commits).ForEach(request => Add(context, request));
    }

    private void Grant(IActorContext context, KeyRequest request, KeyHold hold)
    {
        hold.DefersWaiters = !hold.IsOffer && _waiters.Count > 0 && (request.Step!.IsWoken || _waiters.UseOtherKeys);
        KvResult<TransactionReply> reply = hold.Run(context, request.Step!.Commands, table.BytesMax);
        request.Reply(context, reply.IsSuccess && _waiters.Count > 0 ? reply.Value with { HasBlockedClients = true } : reply);
    }

    private void Finish(IActorContext context, KeyRequest request, KeyHold hold)
    {
        TransactionOperation step = request.Step!;
        KvResult<TransactionReply> last = hold.Run(context, step.Commands, table.BytesMax);
        if ((last.Error ?? AccessRules.RefusalOf(last.Value)) is { } refusal)
        {
            request.Fail(context, refusal);
            return;
        }

        hold.Decision = step.Verb == TransactionVerb.Prepare ? step.Decision : null;
        request.Submit(context, new KeyAccess(
            AccessRules.ModeOf(step),
            (then, value) =>
            {
                Resume(then);
                return AccessRules.Finish(then, value, hold, step.Verb, last.Value);
            },
            (then, result) => End(then, request, step.Verb is TransactionVerb.Prepare or TransactionVerb.Confirm ? null : hold, result)));
    }

    private void End(IActorContext context, KeyRequest request, KeyHold? hold, KvResult<OperationResult>? result)
    {
        // After a refusal the intent is still there. Without the pause, settling it again would fill the turn of the event loop.
        _isPaused &= request.Step!.Verb is not (TransactionVerb.Apply or TransactionVerb.Discard) || result is not { IsSuccess: true };
        if (request.Step.Verb == TransactionVerb.Apply)
            WakeWaiters();
        if (request.Step.Verb == TransactionVerb.Apply && hold == _hold && hold is { DefersWaiters: true, HasChanges: true })
            _turn.Defer(context.Now);

        // A blocked client does not wait for those after it.
        if (hold is { IsOffer: false })
            Drop(hold);
        if (ReferenceEquals(result?.Error, TransactionErrors.Unsettled))
            table.TakeBack(context, request);
        else
            request.Answer(context, result);
        Drop(hold);
        Resume(context);
    }

    private void Resume(IActorContext context)
    {
        if (_hold is null || _waiting.Count > 0)
            table.Schedule(context, this);
    }

    private void Await(IActorContext context, KeyRequest request, bool isOffered)
    {
        bool fits = _waiters.Count < table.WaitingMax;
        request.Reply(context, fits ? TransactionReply.Empty : NodeErrors.Busy(context.Self.Node.Name));

        // A repair or a write without an order can bring an element too.
        if (fits && !isOffered && (_waiters.Add(request, context.Now) || context.Now - _inspectedAt > KeyWaiters.RenewalPeriod / 2))
            _inspection = AccessMode.ReadFirst;
    }

    private void Release(IActorContext context, KeyRequest request, KeyHold? own)
    {
        TransactionId id = request.Step!.Id;
        request.Reply(context, TransactionReply.Empty);
        _waiters.Remove(id);
        Remove(other => other.Step?.Id == id).ForEach(other => other.Fail(context, TransactionErrors.Conflict));
        if (own is not null)
            Abandon(context, own);
    }

    private void Abandon(IActorContext context, KeyHold hold)
    {
        if (hold.Decision is { } decision)
            Settle(context, decision);
        Drop(hold);
    }

    private void Drop(KeyHold? hold)
    {
        _successor = hold == _successor ? null : _successor;
        if (hold is null || hold != _hold)
            return;
        (_hold, _successor) = (_successor, null);
        WakeWaiters();
    }

    private void WakeWaiters() => _inspection ??= _waiters.Count > 0 ? AccessMode.OwnCopy : null;

    private void Inspect(IActorContext context, AccessMode mode)
    {
        HeldValue? found = null;
        (_inspection, _isInspecting, _inspectedAt) = (null, true, mode == AccessMode.OwnCopy ? _inspectedAt : context.Now);
        _latest.Submit(context, new KeyAccess(mode, (_, value) => AccessRules.Unchanged(found = value), OnInspected), InspectionTimeout);

        void OnInspected(IActorContext then, KvResult<OperationResult>? result)
        {
            _isInspecting = false;
            if (result is { IsSuccess: true } && found!.Intent.IsEmpty)
                _hold = _waiters.Offer(then, Key, found, _turn);
            else if (result is { IsSuccess: true })
                Pause(then, Intent.Decode(found!.Intent)?.Decision);
            table.Schedule(then, this);
        }
    }

    // The coordinator may be alive, and work through another proposer. So it gets one tick to finish.
    private void Pause(IActorContext context, DecisionId? decision)
    {
        if (decision is { } known && known == _unsettled)
            Settle(context, known);
        (_unsettled, _isPaused, _inspection) = (decision, true, AccessMode.ReadFirst);
    }

    private void Settle(IActorContext context, DecisionId decision) =>
        context.Send(new Address(context.Self.Node, ActorRole.Transactions, 0), new IntentAbandoned(Key, decision));

    private List<KeyRequest> Remove(Predicate<KeyRequest> isMeant)
    {
        List<KeyRequest> removed = _waiting.FindAll(isMeant);
        _waiting.RemoveAll(isMeant);
        return removed;
    }
}
