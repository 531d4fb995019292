using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transactions;

/// <summary>The stages of a commit, in their order. It may skip some.</summary>
internal enum CommitStage
{
    /// <summary>It holds all its keys, and has stored nothing.</summary>
    Holding,

    /// <summary>Reads are confirmed, and origins consent. Intents may exist, but no record names them, so a failure aborts.</summary>
    Confirming,

    /// <summary>The intents and the staged record are written. Once all of them are durable, it has committed.</summary>
    Staging,

    /// <summary>The outcome is written. Recovery may have come first, so only the record's reply counts.</summary>
    Deciding,

    /// <summary>The record says "committed".</summary>
    Applying,

    /// <summary>It can never commit.</summary>
    Discarding,

    Ended,
}

/// <summary>Commits a transaction whose steps have run. See ADR 103.</summary>
internal sealed class ParallelCommit(TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records)
{
    private CommitStage _stage;
    private Participant[] _written = [];
    private Participant[] _read = [];
    private DecisionId _decision;
    private TimeSpan _givesUpAt;
    private KvError? _error;

    // Its W, if that asks for more than a majority.
    private int? _wideQuorum;

    // False below format level 3: the backup of an older release would miss a change that is still an intent.
    private bool _repliesEarly;

    // Its registers take their intents only at the ballots that follow their holds.
    private bool _isPinned;

    // A write that the commit needs has certainly not happened.
    private bool _lacksWrite;
    private bool _mayHaveCommitted;
    private bool _isAcknowledged;

    /// <summary>Null when all its clients are on this node.</summary>
    public required Consents? Consents { get; init; }

    /// <summary>Is called at most once, before the intents are applied: the clients may have their replies.</summary>
    public required Action<IActorContext> Committed { get; init; }

    /// <summary>Is called once. It gets null after a commit.</summary>
    public required Action<IActorContext, KvError?> Ended { get; init; }

    /// <summary>The error of a transaction that has certainly aborted, whatever the outcome of one of its steps was.</summary>
    public static KvError WithoutEffect(KvError cause) => cause.Outcome == KvOutcome.Indeterminate ? OrderErrors.NotBegun() : cause;

    /// <param name="near">A new record has the owners of this key.</param>
    public void Begin(IActorContext context, List<Participant> all, StoreKey near)
    {
        // Other proposers do not know the hold of a register, and its version may return. Only an intent keeps it unchanged.
        bool locksRegisters = !attempt.IsOptimistic && all.Count > 1 && all.Exists(static one => one.Key.IsStrong);
        Predicate<Participant> isWritten = locksRegisters ? static one => one.IsWritten || one.Key.IsStrong : static one => one.IsWritten;
        _written = [.. all.FindAll(isWritten)];
        _read = _written.Length == all.Count ? [] : [.. all.FindAll(one => !isWritten(one))];
        if (locksRegisters || _written is [_, _, ..] or [{ IsSealed: true }]
            || Consents?.NeedRecord(context.Now, writes: _written.Length > 0) is true)
            records.Take(context, id, near, OnRecord);
        else if (_written.Length == 1)
            Ask(context, _read, TransactionVerb.Confirm, WriteOnlyKey);
        else
            Ask(context, _read, attempt.IsOptimistic ? TransactionVerb.Validate : TransactionVerb.ConfirmAndRelease, EndWithoutEffect);
    }

    // The result calls its argument at the last of so many calls.
    private static Action<IActorContext> After(int parts, Action<IActorContext> done) => context =>
    {
        if (--parts == 0)
            done(context);
    };

    private static bool AreInOneBucket(Participant[] all) =>
        all is [{ Name.Bucket: var first }, ..] && Array.TrueForAll(all, one => one.Name.Bucket == first);

    private void WriteOnlyKey(IActorContext context)
    {
        if (_error is null)
            Ask(context, _written, TransactionVerb.Commit, then => End(then, _error));
        else
            EndWithoutEffect(context);
    }

    private void OnRecord(IActorContext context, DecisionId decision, KvError? error)
    {
        Become(CommitStage.Confirming);
        (_decision, _error, _wideQuorum) = (decision, error, calls.WideQuorumOf(_written, attempt.Options));
        _repliesEarly = calls.Formats >= FormatLevel.ParallelCommits;
        bool mayStage = _repliesEarly && _wideQuorum is null && AreInOneBucket(_written);

        // Any write refuses a pinned intent, so a repeated attempt does without. Otherwise renewals of a lock could starve it.
        _isPinned = mayStage && !attempt.IsRepeated && _read.Length == 0
            && Array.TrueForAll(_written, static one => one is { Key.IsStrong: true, NeedsRead: false });
        if (error is not null)
        {
            EndWithoutEffect(context);
        }
        else if (!_isPinned && Array.Exists(_written, static one => one.Key.IsStrong))
        {
            // The hold of a register is not exclusive, so the reads count only from its intent.
            Ask(context, _written, TransactionVerb.Prepare, then => Confirm(then, OnPrepared));
        }
        else if (!mayStage)
        {
            // Recovery decides a staged commit with a majority, which would not keep a wider promise:
            // 1. The far site has the staged record and both intents, and the client has its reply.
            // 2. Recovery commits. The far site misses that, and gets the application of one key.
            // 3. The near site is destroyed. The far one finds an intent missing, and discards the other.
            Action<IActorContext> part = After(2, OnPrepared);
            Ask(context, _written, TransactionVerb.Prepare, part);
            Confirm(context, part);
        }
        else
        {
            // The read of a majority takes as long as the confirmations, so all intents reach the disks together.
            Action<IActorContext> part = After(3, OnPrepared);
            Participant[] later = Array.FindAll(_written, static one => !one.NeedsRead);
            Ask(context, Array.FindAll(_written, static one => one.NeedsRead), TransactionVerb.Prepare, part);
            Confirm(context, then =>
            {
                Ask(then, later, TransactionVerb.Prepare, part);
                Stage(then, part);
            });
        }
    }

    private void Confirm(IActorContext context, Action<IActorContext> done)
    {
        Action<IActorContext> part = Consents is null ? done : After(2, done);
        Consents?.Ask(context, _decision, hasWideQuorum: _wideQuorum is not null, (then, areGiven) =>
        {
            Note(areGiven ? null : TransactionErrors.Conflict);
            part(then);
        });
        Ask(context, _read, TransactionVerb.Confirm, part);
    }

    private void Stage(IActorContext context, Action<IActorContext> done)
    {
        if (_error is not null)
        {
            done(context);
            return;
        }

        Become(CommitStage.Staging);
        WriteRecord(context, TransactionVerb.Stage, (then, record, error) =>
        {
            bool isStored = record is not null && (record.Stages(_decision) || record.Commits(_decision));
            Note(error ?? (isStored ? null : TransactionErrors.Conflict));
            done(then);
        });
    }

    private void OnPrepared(IActorContext context)
    {
        _mayHaveCommitted = _stage == CommitStage.Staging && !_lacksWrite;
        if (_error is not null && !_mayHaveCommitted)
        {
            Discard(context);
            return;
        }

        Become(CommitStage.Deciding);
        _givesUpAt = context.Now + KeyCalls.PatienceOf(attempt.Options.Timeout ?? calls.Gateway.Timeout);
        Decide(context);
        foreach (Participant one in _read)
            one.Release(context, calls, id);
        if (_error is null && _mayHaveCommitted)
            Acknowledge(context);
    }

    private void Decide(IActorContext context)
    {
        Invariant.Require(_error is null || !_isAcknowledged, "an acknowledged transaction does not abort", _decision);
        WriteRecord(context, _error is null ? TransactionVerb.DecideCommit : TransactionVerb.AbortStaged, OnDecided);
    }

    private void OnDecided(IActorContext context, DecisionRecord? record, KvError? error)
    {
        _mayHaveCommitted |= error?.Outcome == KvOutcome.Indeterminate;
        if (record?.Commits(_decision) is true)
        {
            Become(CommitStage.Applying);
            Acknowledge(context);
            Apply(context);
        }
        else if (record is not null || !_mayHaveCommitted)
        {
            Discard(context);
        }
        else if (error is not null && MayRetry(context))
        {
            KeyCalls.RetryLater(context, Decide);
        }
        else
        {
            // Also without a record: it may have been removed after the commit.
            End(context, TransactionErrors.Undecided());
        }
    }

    // A wide quorum is not tried again, because a lost owner would keep the keys held. Recovery needs only a majority.
    private bool MayRetry(IActorContext context) => context.Now < _givesUpAt && _wideQuorum is null;

    private void Acknowledge(IActorContext context)
    {
        if (_isAcknowledged || !_repliesEarly)
            return;
        _isAcknowledged = true;
        Committed(context);
    }

    private void Apply(IActorContext context)
    {
        Invariant.Require(_stage == CommitStage.Applying, "an intent is applied only after the recorded commit", _stage);
        Ask(context, Array.FindAll(_written, static one => one.NeedsRelease), TransactionVerb.Apply, OnApplied);
    }

    // A key that has not applied its intent is released, and then its primary settles it by the record.
    private void OnApplied(IActorContext context)
    {
        bool areApplied = !Array.Exists(_written, static one => one.NeedsRelease);
        if (areApplied)
            records.Return(context, _decision);
        if (!areApplied && MayRetry(context))
            KeyCalls.RetryLater(context, Apply);
        else
            End(context, areApplied ? null : TransactionErrors.Undecided());
    }

    // The record is left to the sweep. An origin would take its next sequence number for a commit.
    private void Discard(IActorContext context)
    {
        Become(CommitStage.Discarding);
        _error ??= TransactionErrors.Conflict;
        Ask(context, _written, TransactionVerb.Discard, EndWithoutEffect);
    }

    private void EndWithoutEffect(IActorContext context) => End(context, _error is null ? null : WithoutEffect(_error));

    private void End(IActorContext context, KvError? error)
    {
        Become(CommitStage.Ended);
        Ended(context, _isAcknowledged ? null : error);
    }

    private void Become(CommitStage next)
    {
        Invariant.Require(next > _stage, "a commit only advances", (_stage, next));
        _stage = next;
    }

    private void Note(KvError? error) => (_error, _lacksWrite) = (_error ?? error, _lacksWrite || error?.Outcome == KvOutcome.NotAttempted);

    private void WriteRecord(IActorContext context, TransactionVerb verb, Action<IActorContext, DecisionRecord?, KvError?> done)
    {
        var step = new TransactionOperation(verb, id)
        {
            Decision = _decision,
            Keys = Array.ConvertAll(_written, static one => one.Key),
            Version = verb == TransactionVerb.Stage ? (ulong)_written[0].Generation : 0,
            IsWide = _wideQuorum is not null,
        };
        RequestOptions options = _wideQuorum is null ? KeyCalls.Majority : KeyCalls.Majority with { W = _wideQuorum };
        calls.SendToRecord(context, step, options, (then, record, error) =>
        {
            // Only the owners of this record may be out of reach. The next attempt opens one among those of its own keys.
            if (error is not null)
                records.Clear();
            done(then, record, error?.Outcome == KvOutcome.NotAttempted ? TransactionErrors.Conflict : error);
        });
    }

    private void Ask(IActorContext context, Participant[] participants, TransactionVerb verb, Action<IActorContext> done)
    {
        if (participants.Length == 0)
        {
            done(context);
            return;
        }

        bool settles = verb is TransactionVerb.Apply or TransactionVerb.Discard;
        var shared = new TransactionOperation(verb, id) { Decision = _decision };
        KeyAnswer? answered = null;
        KeyCalls.ForEach(context, participants, Call, done);

        bool Call(IActorContext now, Participant one, Action<IActorContext> next)
        {
            if (_error is not null && !settles)
            {
                _lacksWrite = true;
                return false;
            }

            TransactionOperation step = settles || (one.Steps.Count == 0 && one.Version == 0)
                ? shared
                : shared with { Commands = one.Commands, Version = one.Version, IsPinned = _isPinned };
            calls.Send(now, one, step, attempt.Options, answered ??= AnswerOf(verb, next));
            return true;
        }
    }

    private KeyAnswer AnswerOf(TransactionVerb verb, Action<IActorContext> next) => (context, call) =>
    {
        Participant one = call.From!;
        Note(call.Result.Error);
        one.Receipt = call.Receipt;
        one.NeedsRelease &= !call.Result.IsSuccess || verb is TransactionVerb.Prepare or TransactionVerb.Confirm;
        if (verb is not (TransactionVerb.Apply or TransactionVerb.Discard) && call.Result.ValueOrDefault is { } reply)
            one.Take(reply, replies: null);
        next(context);
    };
}
