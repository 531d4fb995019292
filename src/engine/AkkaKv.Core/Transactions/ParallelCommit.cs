using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>The stages of a commit, in their order. It may skip some.</summary>
internal enum CommitStage
{
    /// <summary>It holds all its keys, and has stored nothing.</summary>
    Holding,

    /// <summary>It gets a decision record.</summary>
    Opening,

    /// <summary>It has too many keys for that record, and writes them to its <see cref="RecordParts"/>.</summary>
    Listing,

    /// <summary>Registers without a pin store their intents. Their holds are not exclusive, so the reads count only from then on.</summary>
    Locking,

    /// <summary>Reads are confirmed, and origins consent. Intents may exist, but no record names them, so a failure aborts.</summary>
    Confirming,

    /// <summary>The only written key stores its changes. It needs no record.</summary>
    Writing,

    /// <summary>The intents are written, and the staged record if there is one. Once all that is durable, it has committed.</summary>
    Preparing,

    /// <summary>The outcome is written. Recovery may have come first, so only the record's reply counts.</summary>
    Deciding,

    /// <summary>The record says "committed".</summary>
    Applying,

    /// <summary>It can never commit.</summary>
    Discarding,

    Ended,
}

/// <summary>Commits a transaction whose steps have run. See ADR 103.</summary>
/// <remarks>Invariant: a stage ends when all its calls have ended. Only the intents of a confirmation outlast their stage.</remarks>
internal sealed class ParallelCommit(TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records)
{
    private CommitStage _stage;
    private Participant[] _written = [];
    private Participant[] _read = [];
    private StoreKey _near = null!;

    // Null for a commit without a record.
    private CommitPlan? _plan;
    private RecordParts? _parts;
    private DecisionId _decision;
    private TimeSpan _givesUpAt;
    private KvError? _error;
    private int _openParts;
    private int _openPrepares;
    private Verdict _verdict;
    private bool _isAcknowledged;

    private enum Verdict
    {
        /// <summary>No record commits it or stages it, or a write that the commit needs has certainly not happened.</summary>
        Uncommitted,

        /// <summary>Only the record can tell.</summary>
        Unknown,

        Committed,
    }

    /// <summary>Null when all its clients are on this node.</summary>
    public required Consents? Consents { get; init; }

    /// <summary>Is called at most once, before the intents are applied: the clients may have their replies.</summary>
    public required Action<IActorContext> Committed { get; init; }

    /// <summary>Is called once. It gets null after a commit.</summary>
    public required Action<IActorContext, KvError?> Ended { get; init; }

    private bool AreApplied => !Array.Exists(_written, static one => one.NeedsRelease);

    private CommitStage NextStage => _stage switch
    {
        CommitStage.Opening when _error is null && _parts is not null => CommitStage.Listing,
        CommitStage.Opening or CommitStage.Listing when _error is null => _plan!.LocksFirst ? CommitStage.Locking : CommitStage.Confirming,
        CommitStage.Locking => CommitStage.Confirming,
        CommitStage.Confirming when _plan is not null => CommitStage.Preparing,
        CommitStage.Confirming when _error is null && _written.Length == 1 => CommitStage.Writing,
        CommitStage.Preparing => _error is null || _verdict == Verdict.Unknown ? CommitStage.Deciding : CommitStage.Discarding,
        CommitStage.Deciding when _verdict == Verdict.Committed => CommitStage.Applying,
        CommitStage.Deciding when _verdict == Verdict.Uncommitted => CommitStage.Discarding,
        _ => CommitStage.Ended,
    };

    // What the clients get if it ends in the present stage.
    private KvError? Failure => _isAcknowledged ? null : _stage switch
    {
        CommitStage.Writing => _error,
        CommitStage.Deciding => TransactionErrors.Undecided(),
        CommitStage.Applying => AreApplied ? null : TransactionErrors.Undecided(),
        _ => _error is null ? null : WithoutEffect(_error),
    };

    /// <summary>The error of a transaction that has certainly aborted, whatever the outcome of one of its steps was.</summary>
    public static KvError WithoutEffect(KvError cause) => cause.Outcome != KvOutcome.Indeterminate ? cause
        : cause.Code == KvErrorCode.PreconditionFailed ? TransactionErrors.Conflict
        : OrderErrors.NotBegun();

    /// <param name="near">A new record has the owners of this key.</param>
    public void Begin(IActorContext context, List<Participant> all, StoreKey near)
    {
        // Other proposers do not know the hold of a register, and its version may return. Only an intent keeps it unchanged.
        bool locksRegisters = !attempt.IsOptimistic && all.Count > 1 && all.Exists(static one => one.Key.IsStrong);
        Predicate<Participant> isWritten = locksRegisters ? static one => one.IsWritten || one.Key.IsStrong : static one => one.IsWritten;
        (_written, _near) = ([.. all.FindAll(isWritten)], near);
        _read = _written.Length == all.Count ? [] : [.. all.FindAll(one => !isWritten(one))];
        bool needsRecord = locksRegisters || _written is [_, _, ..] or [{ IsSealed: true }]
            || Consents?.NeedRecord(context.Now, writes: _written.Length > 0) is true;
        Enter(context, needsRecord ? CommitStage.Opening : CommitStage.Confirming);
    }

    // Beginning a stage is one of its parts, so it cannot end before all its calls are made.
    private void Enter(IActorContext context, CommitStage next)
    {
        Invariant.Require(next > _stage, "a commit only advances", (_stage, next));
        (KvError? failure, _stage, _openParts) = (next == CommitStage.Ended ? Failure : null, next, 1);
        switch (next)
        {
            case CommitStage.Opening: _openParts++; Open(context); break;
            case CommitStage.Listing: _openParts++; _parts!.Write(context, _decision.Record, _plan!.WideQuorum, OnListed); break;
            case CommitStage.Locking: Ask(context, _written, TransactionVerb.Prepare); break;
            case CommitStage.Confirming: Confirm(context); break;
            case CommitStage.Writing: Ask(context, _written, TransactionVerb.Commit); break;
            case CommitStage.Preparing: Prepare(context); break;
            case CommitStage.Deciding: BeginDecision(context); break;
            case CommitStage.Applying: BeginApplying(context); break;
            case CommitStage.Discarding: Discard(context); break;
            default: Ended(context, failure); return;
        }

        OnPartEnded(context);
    }

    private void OnPartEnded(IActorContext context)
    {
        Invariant.Require(_openParts > 0, "each part of a stage ends once", _stage);
        _openParts--;
        TryLeave(context);
    }

    private void OnPrepared(IActorContext context)
    {
        _openPrepares--;
        TryLeave(context);
    }

    private void TryLeave(IActorContext context)
    {
        if (_openParts == 0 && (_openPrepares == 0 || _stage == CommitStage.Confirming))
            Enter(context, NextStage);
    }

    private void Open(IActorContext context)
    {
        if ((_parts = RecordParts.Of(_written, id, calls)) is null)
            records.Take(context, id, _near, OnRecord);
        else
            records.Open(context, _parts.Opening, _near, OnRecord);
    }

    private void OnRecord(IActorContext context, DecisionId decision, KvError? error)
    {
        (_decision, _error) = (decision, error);
        _plan = new CommitPlan(_written, hasReads: _read.Length > 0, hasParts: _parts is not null, attempt, calls);
        OnPartEnded(context);
    }

    private void OnListed(IActorContext context, KvError? error)
    {
        Note(error);
        OnPartEnded(context);
    }

    private void Confirm(IActorContext context)
    {
        Ask(context, _plan?.EarlyIntents ?? [], TransactionVerb.Prepare);
        if (_plan is not null && Consents is not null)
        {
            _openParts++;
            Consents.Ask(context, _decision, hasWideQuorum: _plan.WideQuorum is not null, OnConsents);
        }

        Ask(context, _read, _plan is not null || _written.Length > 0 ? TransactionVerb.Confirm
            : attempt.IsOptimistic ? TransactionVerb.Validate : TransactionVerb.ConfirmAndRelease);
    }

    private void OnConsents(IActorContext context, bool areGiven)
    {
        Note(areGiven ? null : TransactionErrors.Conflict);
        OnPartEnded(context);
    }

    private void Prepare(IActorContext context)
    {
        if (!_plan!.IsStaged || _error is not null)
            return;
        _verdict = Verdict.Unknown;
        Ask(context, _plan.LateIntents, TransactionVerb.Prepare);
        _openParts++;
        WriteRecord(context, TransactionVerb.Stage, OnStaged);
    }

    private void OnStaged(IActorContext context, DecisionRecord? record, KvError? error)
    {
        bool isStored = record is not null && (record.Stages(_decision) || record.Commits(_decision));
        Note(error ?? (isStored ? null : TransactionErrors.Conflict));
        OnPartEnded(context);
    }

    private void BeginDecision(IActorContext context)
    {
        _givesUpAt = context.Now + KeyCalls.PatienceOf(attempt.Options.Timeout ?? calls.Gateway.Timeout);
        _openParts++;
        Decide(context);
        calls.Release(context, _read, id);
        if (_error is null && _plan!.IsStaged)
            Acknowledge(context);
    }

    private void Decide(IActorContext context)
    {
        Invariant.Require(_error is null || !_isAcknowledged, "an acknowledged transaction does not abort", _decision);
        WriteRecord(context, _error is null ? TransactionVerb.DecideCommit : TransactionVerb.AbortStaged, OnDecided);
    }

    // An absent record tells nothing, because it may have been removed after the commit.
    private void OnDecided(IActorContext context, DecisionRecord? record, KvError? error)
    {
        if (record is not null)
            _verdict = record.Commits(_decision) ? Verdict.Committed : Verdict.Uncommitted;
        else if (error?.Outcome == KvOutcome.Indeterminate)
            _verdict = Verdict.Unknown;
        if (_verdict == Verdict.Unknown && error is not null && MayRetry(context))
            KeyCalls.RetryLater(context, Decide);
        else
            OnPartEnded(context);
    }

    // A wide quorum is not tried again, because a lost owner would keep the keys held. Recovery needs only a majority.
    private bool MayRetry(IActorContext context) => context.Now < _givesUpAt && _plan!.WideQuorum is null;

    private void Acknowledge(IActorContext context)
    {
        if (_isAcknowledged)
            return;
        _isAcknowledged = true;
        Committed(context);
    }

    // The intents of a large commit take longer than a request waits for a key. So its clients get their replies only afterwards.
    private void BeginApplying(IActorContext context)
    {
        if (_parts is null)
            Acknowledge(context);
        _openParts++;
        Apply(context);
    }

    private void Apply(IActorContext context)
    {
        Invariant.Require(_verdict == Verdict.Committed, "an intent is applied only after the recorded commit", _verdict);
        Send(context, Array.FindAll(_written, static one => one.NeedsRelease), TransactionVerb.Apply, OnApplied);
    }

    // A key that has not applied its intent is released, and then its primary settles it by the record.
    private void OnApplied(IActorContext context)
    {
        Acknowledge(context);
        if (AreApplied && _parts is null)
            records.Return(context, _decision);
        else if (AreApplied && _plan!.WideQuorum is null)
            _parts!.Remove(context, _decision.Record);
        if (!AreApplied && MayRetry(context))
            KeyCalls.RetryLater(context, Apply);
        else
            OnPartEnded(context);
    }

    // The record is left to the sweep. An origin would take its next sequence number for a commit.
    private void Discard(IActorContext context)
    {
        _error ??= TransactionErrors.Conflict;
        Participant[] prepared = _parts is null ? _written : Array.FindAll(_written, static one => one.MayHaveIntent);
        _openParts++;
        Send(context, prepared, TransactionVerb.Discard, then =>
        {
            if (!Array.Exists(prepared, static one => one.NeedsRelease))
                _parts?.Remove(then, _decision.Record);
            OnPartEnded(then);
        });
    }

    private void Note(KvError? error)
    {
        _error ??= error;
        if (_stage == CommitStage.Preparing && error?.Outcome == KvOutcome.NotAttempted)
            _verdict = Verdict.Uncommitted;
    }

    private void WriteRecord(IActorContext context, TransactionVerb verb, RecordAnswer done)
    {
        var step = new TransactionOperation(verb, id)
        {
            Decision = _decision,
            Keys = _parts is null ? Array.ConvertAll(_written, static one => one.Key) : [],
            Version = verb == TransactionVerb.Stage ? (ulong)_written[0].Generation : 0,
            IsWide = _plan!.WideQuorum is not null,
        };
        records.Write(context, step, _plan.WideQuorum, done);
    }

    private void Ask(IActorContext context, Participant[] participants, TransactionVerb verb)
    {
        if (participants.Length == 0)
            return;
        if (verb == TransactionVerb.Prepare)
            _openPrepares++;
        else
            _openParts++;
        Send(context, participants, verb, verb == TransactionVerb.Prepare ? OnPrepared : OnPartEnded);
    }

    private void Send(IActorContext context, Participant[] participants, TransactionVerb verb, Action<IActorContext> done)
    {
        var shared = new TransactionOperation(verb, id) { Decision = _decision };
        calls.SendAll(context, participants, one => CallOf(one, shared), OnKey, done);
    }

    private KeyCall? CallOf(Participant one, TransactionOperation shared)
    {
        bool settles = shared.Verb is TransactionVerb.Apply or TransactionVerb.Discard;
        if (_error is not null && !settles)
        {
            // After an error the remaining keys get no intent, as if they had refused it.
            Note(TransactionErrors.Conflict);
            return null;
        }

        TransactionOperation step = settles || (one.Steps.Count == 0 && one.Version == 0)
            ? shared
            : shared with { Commands = one.Commands, Version = one.Version, IsPinned = _plan is { IsPinned: true } };
        one.MayHaveIntent |= step.Verb == TransactionVerb.Prepare;
        return KeyCall.Of(one, step, attempt.Options) with { WrittenBytes = int.CreateSaturating(one.ChangeBytes) };
    }

    private void OnKey(IActorContext context, KeyCallEnded call)
    {
        Participant one = call.From!;
        Note(call.Result.Error);
        one.Receipt = call.Receipt;
        one.NeedsRelease &= !call.Result.IsSuccess || call.Verb is TransactionVerb.Prepare or TransactionVerb.Confirm;
        if (call.Verb is not (TransactionVerb.Apply or TransactionVerb.Discard) && call.Result.ValueOrDefault is { } reply)
            one.Take(reply, replies: null);
    }
}
