using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a transaction, on its client's node: it takes the keys and runs the steps there. See ADR 99.</summary>
/// <remarks>
/// It asks for all keys of a request at once. Invariant: it does not keep waiting for a key while an older transaction waits for one of
/// its own, so there is no deadlock. It gives that key back if its client has not seen it, and aborts otherwise.
/// Source: wound-wait; Rosenkrantz, Stearns and Lewis 1978.
/// </remarks>
/// <param name="ended">Is called once, at its end.</param>
internal sealed class TransactionCoordinator(
    TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records, Action<ulong> ended)
{
    // A key that no other transaction holds is granted sooner.
    private static readonly TimeSpan WantedPatience = TimeSpan.FromMilliseconds(10);

    // Longer than a script may run.
    private static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(70);

    private readonly OrderedDictionary<StoreKey, Participant> _participants = [];
    private readonly List<Participant> _asked = [];
    private readonly Dictionary<string, long> _generations = [];
    private TransactionRequest? _request;
    private TimeSpan _since;
    private BlockedWait? _wait;
    private int _requests;
    private int _missing;
    private long _replyBytes;
    private bool _hasBlockedClients;
    private bool _isOver;

    private bool IsCommitting => _request?.Action is TransactionAction.Commit or TransactionAction.Execute;

    public void OnRequest(IActorContext context, TransactionRequest request)
    {
        Invariant.Require(_request is null, "a transaction has one request at a time", id.Number);
        (_request, _since, _replyBytes) = (request, context.Now, 0);
        if (Distribute(request.Steps) is { } invalid)
        {
            Abort(context, invalid);
            return;
        }

        switch (request.Action)
        {
            case TransactionAction.Run: Run(context); break;
            case TransactionAction.Execute: Execute(context); break;
            case TransactionAction.Block: Block(context, request.Waited); break;
            case TransactionAction.Await: WakeIfOffered(context); break;
            default: Commit(context, request.Used); break;
        }
    }

    /// <returns>False when the transaction does not need the key.</returns>
    public bool OnNotice(IActorContext context, HoldNotice notice)
    {
        // The primary names the key with the generation of its bucket.
        if (!_participants.TryGetValue(StoreKey.Of(notice.Key.Bucket, notice.Key.Name.Span), out Participant? participant))
            return false;
        if (_wait is { Ready: null })
            return notice.Event == HoldEvent.Offered && TryTakeOffer(context, participant, notice.Command);
        participant.IsWanted |= notice.Event == HoldEvent.Wanted;
        if (notice.Event == HoldEvent.Lapsing)
            calls.Tell(context, participant.Key, TransactionVerb.Renew, id);
        YieldIfWanted(context, participant);
        return true;
    }

    public void OnAborted(IActorContext context)
    {
        if (!IsCommitting)
            Abort(context, TransactionErrors.Conflict);
    }

    public void OnTick(IActorContext context)
    {
        bool mustYield = _missing > 0 && context.Now - _since > WantedPatience
            && _participants.Values.Any(static one => one is { IsWanted: true, IsRead: true })
            && _asked.Exists(static one => one is { IsRead: false, Reply: null });
        if (mustYield || (_request is null && context.Now - _since > IdleTimeMax))
            Abort(context, TransactionErrors.Conflict);
        else
            _wait?.OnTick(context);
    }

    private KvError? Distribute(IReadOnlyList<TransactionStep> steps)
    {
        _asked.Clear();
        _requests++;
        foreach ((int index, TransactionStep step) in steps.Index())
        {
            bool stores = step.Command is { Command.Writes: true, Deletes: false };
            if (RequestChecks.CheckKey(step.Key, calls.Gateway.Limits, stores) is { } invalid)
                return invalid;
            var key = StoreKey.Holding(step.Key.Bucket, step.Key.Name.Span);
            if (!_participants.TryGetValue(key, out Participant? participant))
                _participants.Add(key, participant = new Participant(key));
            if (_participants.Count > TransactionErrors.KeysMax)
                return TransactionErrors.TooManyKeys();
            if (participant.Request != _requests)
                _asked.Add(participant);
            participant.Request = _requests;
            if (step.Command is not null)
                participant.Steps.Add((index, step));
        }

        return null;
    }

    private void Run(IActorContext context)
    {
        _missing = _asked.Count;
        if (_missing == 0)
            Respond(context, new TransactionResponse(Error: null));
        else
            KeyCalls.ForEach(context, [.. _asked], Ask, static _ => { });
    }

    private bool Ask(IActorContext context, Participant participant, Action<IActorContext>? next)
    {
        if (_isOver)
            return false;
        TransactionVerb verb = attempt.IsOptimistic ? TransactionVerb.Peek
            : participant.IsRead ? TransactionVerb.Run : TransactionVerb.Hold;
        participant.NeedsRelease = !attempt.IsOptimistic;
        var step = new TransactionOperation(verb, id)
        {
            Commands = participant.Commands,
            ReadsMajority = attempt.IsRepeated,
            IsWoken = _wait is not null,
        };
        calls.Send(context, participant.Key, step, attempt.Options, (then, call) =>
        {
            if (!_isOver)
                OnReply(then, participant, call.Result);
            next?.Invoke(then);
        });
        return true;
    }

    private void OnReply(IActorContext context, Participant participant, KvResult<TransactionReply> result)
    {
        participant.Reply = result.ValueOrDefault;
        _replyBytes += BytesOf(participant.Reply);
        _hasBlockedClients |= participant.Reply is { HasBlockedClients: true };
        if (result.Error is { } error)
            Abort(context, error);
        else if (!IsConsistent(participant, result.Value))
            Abort(context, TransactionErrors.Conflict);
        else if (_replyBytes > attempt.ReplyBytesMax)
            Abort(context, RequestErrors.ObjectTooLarge(_replyBytes, attempt.ReplyBytesMax));
        else if (--_missing > 0)
            YieldIfWanted(context, participant);
        else
            Respond(context, new TransactionResponse(Error: null) { Replies = TakeReplies(), HasBlockedClients = _hasBlockedClients });
    }

    // While a bucket is emptied, some primaries still use its old generation. The changes there would be lost, and the others kept.
    private bool IsConsistent(Participant participant, TransactionReply reply) => participant.IsRead
        ? !attempt.IsOptimistic || reply.Version == participant.Version
        : _generations.TryAdd(participant.Key.Bucket, reply.Generation) || _generations[participant.Key.Bucket] == reply.Generation;

    private static long BytesOf(TransactionReply? reply) => reply?.Results.Sum(static result => result.Reply.Length) ?? 0;

    private void YieldIfWanted(IActorContext context, Participant participant)
    {
        if (participant is not { IsWanted: true, IsRead: false, Reply: { } unseen })
            return;
        (participant.IsWanted, participant.Reply) = (false, null);
        (_missing, _replyBytes) = (_missing + 1, _replyBytes - BytesOf(unseen));
        Ask(context, participant, next: null);
    }

    private ReadOnlyMemory<byte>[] TakeReplies()
    {
        var replies = new ReadOnlyMemory<byte>[_request!.Steps.Count];
        _asked.ForEach(participant => participant.Take(participant.Reply!, replies));
        return replies;
    }

    private void Execute(IActorContext context)
    {
        Invariant.Require(_asked is [{ IsRead: false }], "one round runs all steps of one key", _asked.Count);
        Participant only = _asked[0];
        var all = new TransactionOperation(TransactionVerb.Execute, id) { Commands = only.Commands };
        calls.Send(context, only.Key, all, attempt.Options, (then, call) =>
        {
            (only.Reply, only.Receipt) = (call.Result.ValueOrDefault, call.Receipt);
            only.NeedsRelease &= only.Reply is null;
            if (call.Result.Error is { } error && !only.Changes.Any())
                Abort(then, error);
            else
                End(then, new TransactionResponse(call.Result.Error) { Replies = only.Reply is null ? [] : TakeReplies() });
        });
    }

    private void Block(IActorContext context, TimeSpan waited)
    {
        _wait = new BlockedWait(id, attempt, calls, [.. _asked], context.Now - waited);
        _wait.Announce(context, then => Respond(then, new TransactionResponse(Error: null)));
    }

    private bool TryTakeOffer(IActorContext context, Participant offered, int command)
    {
        if (command >= offered.Steps.Count)
            return false;
        _participants.Remove(offered.Key);
        Release(context, _participants.Values);
        _participants.Clear();
        _participants.Add(offered.Key, offered);
        _wait!.Ready = offered.Steps[command].Index;
        offered.Steps.Clear();
        if (_request is { Action: TransactionAction.Block })
            Respond(context, new TransactionResponse(Error: null));
        WakeIfOffered(context);
        return true;
    }

    private void WakeIfOffered(IActorContext context)
    {
        if (_request is not null && _wait?.Ready is { } ready)
            Respond(context, new TransactionResponse(Error: null) { Ready = ready });
    }

    private void Commit(IActorContext context, IReadOnlyList<EntryKey>? used)
    {
        foreach (EntryKey key in used ?? [])
            _participants[StoreKey.Holding(key.Bucket, key.Name.Span)].IsUsed = true;
        ILookup<bool, Participant> matter =
            _participants.Values.ToLookup(one => one.IsWritten || (one.IsRead && (used is null || one.IsUsed)));
        Release(context, matter[false]);
        new TwoPhaseCommit(id, attempt, calls, records, (then, error) => End(then, new TransactionResponse(error)))
            .Begin(context, [.. matter[true]]);
    }

    private void Abort(IActorContext context, KvError cause) => End(context, new TransactionResponse(TwoPhaseCommit.WithoutEffect(cause)));

    private void End(IActorContext context, TransactionResponse response)
    {
        _isOver = true;
        ended(id.Number);
        Release(context, _participants.Values);
        bool mayAppear = response.Error?.Outcome is not KvOutcome.NotAttempted;
        context.Count(Counter.TransactionsCommitted, response.Error is null ? 1 : 0);
        context.Count(Counter.TransactionsAborted, mayAppear || _wait is not null ? 0 : 1);
        response = response with { Changes = mayAppear ? [.. _participants.Values.SelectMany(static one => one.Changes)] : [] };

        // The target of a woken move gets its turn from the source.
        IEnumerable<Participant> ready = mayAppear && _wait is null
            ? _participants.Values.Where(static one => one is { DefersWaiters: true, IsWritten: true }).OrderBy(one => one.FirstChange)
            : [];
        new ReadyKeys(calls, ready.Select(static one => one.Key), then => Respond(then, response)).Serve(context);
    }

    private void Release(IActorContext context, IEnumerable<Participant> participants)
    {
        foreach (Participant participant in participants)
            participant.Release(context, calls, id);
    }

    private void Respond(IActorContext context, TransactionResponse response)
    {
        if (_request is { } request)
            context.Send(request.ReplyTo, response);
        (_request, _since) = (null, context.Now);
    }
}
