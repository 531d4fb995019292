using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Takes the keys of a group at their primaries, and runs its steps there. It has one request at a time. See ADR 103.</summary>
/// <remarks>
/// It asks for all keys of a request at once. Invariant: it does not keep waiting for a key while an older transaction waits for one of
/// its own, so there is no deadlock. It gives that key back if its client has not seen it, and aborts otherwise.
/// Source: wound-wait; Rosenkrantz, Stearns and Lewis 1978.
/// </remarks>
internal sealed class TransactionCoordinator(TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records)
{
    // A key that no other transaction holds is granted sooner.
    private static readonly TimeSpan WantedPatience = TimeSpan.FromMilliseconds(10);

    // Longer than a script may run.
    private static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(70);

    private readonly Participants _participants = new(id, attempt, calls);
    private Stage _stage;
    private TimeSpan _since;
    private BlockedWait? _wait;

    // The keys for which an older transaction has waited; null for none.
    private List<Participant>? _wanted;
    private int _missing;
    private long _replyBytes;
    private bool _hasBlockedClients;

    private enum Stage
    {
        /// <summary>It keeps its holds, and waits for the next request.</summary>
        Idle,

        /// <summary>The steps of a request are at their primaries.</summary>
        Running,

        /// <summary>It takes its places among the blocked clients.</summary>
        Blocking,

        /// <summary>It waits until one of its keys is held for it.</summary>
        Blocked,

        /// <summary>It may have an effect, so only its commit can abort it.</summary>
        Committing,

        /// <summary>It has committed and responded. It keeps its holds until its intents are applied.</summary>
        Acknowledged,

        Ended,
    }

    /// <summary>Gets the response to each request. An error may also come between two, and is the last.</summary>
    public required Action<IActorContext, TransactionResponse> Responds { get; init; }

    /// <summary>Gets its number once, when it needs no further notices and ticks.</summary>
    public required Action<ulong> Ended { get; init; }

    public bool IsCommitting => _stage >= Stage.Committing;

    // The target of a woken move gets its turn from the source.
    private IEnumerable<Participant> ReadyParticipants => _wait is null && _hasBlockedClients
        ? _participants.All.Where(static one => one is { DefersWaiters: true, IsWritten: true }).OrderBy(static one => one.FirstChange)
        : [];

    private List<Participant> Asked => _participants.Asked;

    /// <summary>Its first client has its turn, and may work for a while before it takes a key.</summary>
    public void Start(IActorContext context) => _since = context.Now;

    /// <param name="key">One that it holds.</param>
    public bool HasBlockedClients(EntryKey key) => _hasBlockedClients && _participants.Of(key).HasBlockedClients;

    /// <summary>The version of a register's intent. It is known from the prepare, or from the hold if that is pinned.</summary>
    public ulong VersionOf(EntryKey key) => _participants.Of(key).Version;

    /// <inheritdoc cref="TransactionAction.Run"/>
    public void Run(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        if (!TryBegin(context, Stage.Running, steps))
            return;
        _missing = Asked.Count;
        if (_missing == 0)
            Respond(context, new TransactionResponse(Error: null));
        else if (HoldOwnKeys(context) is { Count: > 0 } others)
            calls.SendAll(context, others, one => _stage == Stage.Ended ? null : CallOf(one), OnReply);
    }

    /// <inheritdoc cref="Participants.HeldAtOnce"/>
    public Participant? HeldAtOnce(IActorContext context, EntryKey name, bool mayTake)
    {
        Invariant.Require(_stage == Stage.Idle, "a transaction has one request at a time", _stage);
        int known = _participants.All.Count;
        Participant? held = _participants.HeldAtOnce(context, name, mayTake);
        _since = held is not null && _participants.All.Count > known ? context.Now : _since;
        return held;
    }

    /// <inheritdoc cref="Participant.TakeChange"/>
    public void OnChanged(Participant held, TransactionStep step, KeyEventKind kind) => _participants.TakeChange(held, step, kind);

    /// <inheritdoc cref="TransactionAction.Execute"/>
    public void Execute(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        if (!TryBegin(context, Stage.Committing, steps))
            return;
        Invariant.Require(Asked is [{ IsRead: false }], "one round runs all steps of one key", Asked.Count);
        Participant only = Asked[0];
        var all = new TransactionOperation(TransactionVerb.Execute, id) { Commands = only.Commands };
        calls.Send(context, KeyCall.Of(only, all, attempt.Options), (then, call) =>
        {
            (only.Reply, only.Receipt) = (call.Result.ValueOrDefault, call.Receipt);
            only.NeedsRelease &= only.Reply is null;
            KvError? error = call.Result.Error is { } ofRead && !all.Writes ? ParallelCommit.WithoutEffect(ofRead) : call.Result.Error;
            End(then, new TransactionResponse(error) { Replies = only.Reply is null ? [] : _participants.TakeReplies() });
        });
    }

    /// <inheritdoc cref="TransactionAction.Block"/>
    public void Block(IActorContext context, IReadOnlyList<TransactionStep> steps, TimeSpan waited)
    {
        if (!TryBegin(context, Stage.Blocking, steps))
            return;
        _wait = new BlockedWait(id, attempt, calls, [.. Asked], context.Now - waited);
        _wait.Announce(context, RespondToWait);
    }

    /// <inheritdoc cref="TransactionAction.Await"/>
    public void Await(IActorContext context)
    {
        if (TryBegin(context, Stage.Blocked, []))
            RespondToWait(context);
    }

    /// <param name="last">Further writes of keys that it holds. An error of one aborts.</param>
    /// <param name="used">The keys on which a result depends; null for all.</param>
    public void Commit(IActorContext context, IReadOnlyList<TransactionStep> last, EntryKey[]? used, Consents? consents)
    {
        if (!TryBegin(context, Stage.Committing, last))
            return;
        var commit = new ParallelCommit(id, attempt, calls, records)
        {
            Consents = consents,
            Committed = OnCommitted,
            Ended = (then, error) => End(then, new TransactionResponse(error)),
        };
        StoreKey near = _participants.All is [var first, ..] ? first.Key : DecisionRecord.KeyOf(id.Number);
        commit.Begin(context, _participants.ReleaseUnneeded(context, used), near);
    }

    public void Abort(IActorContext context, KvError cause)
    {
        Invariant.Require(!IsCommitting, "a transaction that may have an effect does not abort", _stage);
        End(context, new TransactionResponse(ParallelCommit.WithoutEffect(cause)));
    }

    /// <returns>False when the transaction does not need the key.</returns>
    public bool OnNotice(IActorContext context, HoldNotice notice)
    {
        // The primary names the key with the generation of its bucket.
        if (_participants.Find(StoreKey.Of(notice.Key.Bucket, notice.Key.Name.Span)) is not { } participant)
            return false;
        if (_wait is { Ready: null })
            return notice.Event == HoldEvent.Woken && TryWake(context, participant, notice.Command);
        if (notice.Event == HoldEvent.Wanted && !participant.IsWanted)
            (_wanted ??= []).Add(participant);
        participant.IsWanted |= notice.Event == HoldEvent.Wanted;
        if (notice.Event == HoldEvent.Lapsing)
            calls.Tell(context, participant, TransactionVerb.Renew, id);
        YieldIfWanted(context, participant);
        return true;
    }

    public void OnTick(IActorContext context)
    {
        bool mustYield = _stage == Stage.Running && context.Now - _since > WantedPatience
            && _wanted?.Exists(static one => one is { IsWanted: true, IsRead: true }) is true
            && Asked.Exists(static one => one is { IsRead: false, Reply: null });
        if (mustYield || (_stage == Stage.Idle && context.Now - _since > IdleTimeMax))
            Abort(context, TransactionErrors.Conflict);
        else
            _wait?.OnTick(context);
    }

    private bool TryBegin(IActorContext context, Stage next, IReadOnlyList<TransactionStep> steps)
    {
        Invariant.Require(_stage == Stage.Idle, "a transaction has one request at a time", _stage);
        if (_participants.Distribute(steps) is { } invalid)
        {
            Abort(context, invalid);
            return false;
        }

        (_stage, _since, _replyBytes) = (next, context.Now, 0);
        return true;
    }

    // The free keys of this event loop are held and run in this one call. It never waits, and the client sees none of them before all.
    // The last reply ends the request, and may begin the next.
    private List<Participant> HoldOwnKeys(IActorContext context)
    {
        if (attempt.IsOptimistic || attempt.IsRepeated || Asked.Count > KeyCalls.WindowMax)
            return [.. Asked];
        (Participant[] asked, List<Participant> others) = ([.. Asked], []);
        context.Store.Prefetch<Participant>(asked, static one => one.Key);
        foreach (Participant one in asked)
        {
            if (_stage != Stage.Ended && one.MayHoldAtOnce && calls.Sender.Leads(one.Key)
                && calls.Sender.TryHold(context, CallOf(one)) is { } reply)
                OnReply(context, new KeyCallEnded(reply, Receipt: null, one, TransactionVerb.Hold));
            else
                others.Add(one);
        }

        return others;
    }

    private KeyCall CallOf(Participant participant)
    {
        TransactionVerb verb = attempt.IsOptimistic ? TransactionVerb.Peek
            : participant.IsRead ? TransactionVerb.Run : TransactionVerb.Hold;
        participant.NeedsRelease = !attempt.IsOptimistic;
        var step = new TransactionOperation(verb, id)
        {
            Commands = participant.Commands,
            ReadsMajority = attempt.IsRepeated,
            IsWoken = _wait is not null,
        };
        return KeyCall.Of(participant, step, attempt.Options);
    }

    private void OnReply(IActorContext context, KeyCallEnded call)
    {
        (Participant participant, KvResult<TransactionReply> result) = (call.From!, call.Result);
        if (_stage == Stage.Ended)
        {
            // The release at its end may have overtaken a hold that was sent again.
            if (result.IsSuccess && !attempt.IsOptimistic)
                calls.Tell(context, participant, TransactionVerb.Release, id);
            return;
        }

        participant.Reply = result.ValueOrDefault;
        _replyBytes += participant.Reply?.Bytes ?? 0;
        _hasBlockedClients |= participant.Reply is { HasBlockedClients: true };
        if (result.Error is { } error)
            Abort(context, error);
        else if (!_participants.IsConsistent(participant, result.Value))
            Abort(context, TransactionErrors.Conflict);
        else if (_replyBytes > attempt.ReplyBytesMax)
            Abort(context, RequestErrors.ObjectTooLarge(_replyBytes, attempt.ReplyBytesMax));
        else if (result.Value.Results.Count < participant.Steps.Count)
            RunRest(context, participant, result.Value);
        else if (--_missing > 0)
            YieldIfWanted(context, participant);
        else
            Respond(context, new TransactionResponse(Error: null) { Replies = _participants.TakeReplies() });
    }

    // The primary has stopped early, so that its other clients get their turns.
    private void RunRest(IActorContext context, Participant participant, TransactionReply first)
    {
        _participants.TakeFirst(participant, first);
        calls.Send(context, CallOf(participant), OnReply);
    }

    private void YieldIfWanted(IActorContext context, Participant participant)
    {
        if (participant is not { IsWanted: true, IsRead: false, Reply: { } unseen })
            return;
        (participant.IsWanted, participant.Reply) = (false, null);
        (_missing, _replyBytes) = (_missing + 1, _replyBytes - unseen.Bytes);
        calls.Send(context, CallOf(participant), OnReply);
    }

    private bool TryWake(IActorContext context, Participant ready, int command)
    {
        if (command >= ready.Steps.Count)
            return false;
        _participants.KeepOnly(context, ready);
        _wait!.Ready = ready.Steps[command].Index;
        ready.Steps.Clear();
        RespondToWait(context);
        return true;
    }

    private void RespondToWait(IActorContext context)
    {
        if (_stage == Stage.Blocking || (_stage == Stage.Blocked && _wait?.Ready is not null))
            Respond(context, new TransactionResponse(Error: null) { Ready = _wait!.Ready ?? 0 });
    }

    // Keys that serve their blocked clients in turn do so before the reply.
    private void OnCommitted(IActorContext context)
    {
        if (ReadyParticipants.Any())
            return;
        _stage = Stage.Acknowledged;
        Responds(context, Outcome(context, new TransactionResponse(Error: null)));
    }

    private void End(IActorContext context, TransactionResponse response)
    {
        Invariant.Require(_stage != Stage.Ended, "a transaction ends once", id.Number);
        (bool isAcknowledged, _stage) = (_stage == Stage.Acknowledged, Stage.Ended);
        Ended(id.Number);
        _participants.ReleaseAll(context);
        if (isAcknowledged)
            return;
        TransactionResponse outcome = Outcome(context, response);
        if (outcome.Changes.Count > 0 && ReadyParticipants.Any())
            new ReadyKeys(calls, ReadyParticipants.Select(static one => one.Key), then => Responds(then, outcome)).Serve(context);
        else
            Responds(context, outcome);
    }

    private TransactionResponse Outcome(IActorContext context, TransactionResponse response)
    {
        if (response.Error?.Outcome == KvOutcome.NotAttempted)
        {
            context.Count(Counter.TransactionsAborted, _wait is null ? 1 : 0);
            return response;
        }

        context.Count(Counter.TransactionsCommitted, response.Error is null ? 1 : 0);
        return response with { Changes = _participants.Changes() };
    }

    private void Respond(IActorContext context, TransactionResponse response)
    {
        (_stage, _since) = (Stage.Idle, context.Now);
        Responds(context, response);
    }
}
