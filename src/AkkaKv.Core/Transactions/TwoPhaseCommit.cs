using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Commits a transaction whose steps have run. See ADR 99.</summary>
/// <remarks>
/// 1. Each written key stores an intent, if it still has the version that was read. From then on it cannot change.
/// 2. Each other key confirms its version. Holds of ordinary keys are exclusive, so without registers this need not wait for 1.
/// 3. One write of a <see cref="DecisionRecord"/> commits.
/// 4. The written keys apply their intents. The client waits for that, so that listings and backups have what it was promised.
/// A single written key is its own decision: the others confirm, and then it writes under its hold.
/// </remarks>
/// <param name="ended">Gets null after a commit.</param>
internal sealed class TwoPhaseCommit(
    TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records, Action<IActorContext, KvError?> ended)
{
    // In timeouts of a request. A new primary is elected long before, so the client learns the outcome.
    private const int PatienceTimeouts = 7;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private TimeSpan _givesUpAt;
    private Participant[] _written = [];
    private Participant[] _read = [];
    private DecisionId _decision;
    private KvError? _error;
    private bool _locksRegisters;
    private bool _mayHaveCommitted;

    /// <summary>The error of a transaction that has certainly aborted, whatever the outcome of one of its steps was.</summary>
    public static KvError WithoutEffect(KvError cause) => cause.Outcome == KvOutcome.Indeterminate ? OrderErrors.NotBegun() : cause;

    public void Begin(IActorContext context, Participant[] all)
    {
        // Other proposers do not know the hold of a register, and its version may return. Only an intent keeps it unchanged.
        _locksRegisters = !attempt.IsOptimistic && all.Length > 1 && Array.Exists(all, static one => one.Key.IsStrong);
        _written = Array.FindAll(all, NeedsIntent);
        _read = [.. all.Except(_written)];
        if (_written.Length == 0)
            Ask(context, _read, attempt.IsOptimistic ? TransactionVerb.Validate : TransactionVerb.ConfirmAndRelease, EndWithoutEffect);
        else if (_written.Length == 1 && !_locksRegisters)
            Ask(context, _read, TransactionVerb.Confirm, WriteOnlyKey);
        else
            records.Take(context, id, _written[0].Key, Prepare);
    }

    private bool NeedsIntent(Participant one) => one.IsWritten || (_locksRegisters && one.Key.IsStrong);

    private void WriteOnlyKey(IActorContext context)
    {
        if (_error is null)
            Ask(context, _written, TransactionVerb.Commit, then => ended(then, _error));
        else
            EndWithoutEffect(context);
    }

    private void Prepare(IActorContext context, DecisionId decision, KvError? error)
    {
        (_decision, _error) = (decision, error);
        if (error is not null)
            EndWithoutEffect(context);
        else if (_locksRegisters)
            Ask(context, _written, TransactionVerb.Prepare, then => Ask(then, _read, TransactionVerb.Confirm, OnPrepared));
        else
            Ask(context, [.. _written, .. _read], TransactionVerb.Prepare, OnPrepared);
    }

    private void OnPrepared(IActorContext context)
    {
        if (_error is null)
        {
            _givesUpAt = context.Now + (PatienceTimeouts * (attempt.Options.Timeout ?? calls.Gateway.Timeout));
            Decide(context);
            Array.ForEach(_read, one => one.Release(context, calls, id));
            return;
        }

        records.Return(context, _decision);
        Discard(context, WithoutEffect(_error));
    }

    private void Decide(IActorContext context)
    {
        var commit = new TransactionOperation(TransactionVerb.DecideCommit, id)
        {
            Decision = _decision,
            Keys = Array.ConvertAll(_written, static one => one.Key),
        };
        StoreKey record = DecisionRecord.KeyOf(_decision.Record);
        calls.Send(context, record, commit, KeyCalls.Majority, OnDecided);
    }

    private void OnDecided(IActorContext context, KeyCallEnded call)
    {
        _mayHaveCommitted |= call.Result.Error?.Outcome == KvOutcome.Indeterminate;
        DecisionRecord? record = call.Result.ValueOrDefault is { } reply ? DecisionRecord.Decode(reply.Results[0].Reply) : null;
        if (record?.Commits(_decision) is true)
        {
            Apply(context);
            return;
        }

        // The next attempt opens a record among the owners of its own keys.
        if (call.Result.Error is not null)
            records.Clear();
        if (record is not null || !_mayHaveCommitted)
            Discard(context, TransactionErrors.Conflict);
        else if (call.Result.Error is not null && context.Now < _givesUpAt)
            calls.After(context, RetryPause, Decide);
        else // Also without a record: it may have been removed after the commit.
            ended(context, TransactionErrors.Undecided());
    }

    private void Apply(IActorContext context) =>
        Ask(context, Array.FindAll(_written, static one => one.NeedsRelease), TransactionVerb.Apply, OnApplied);

    // A key that has not applied its intent is released, and then its primary settles it by the record.
    // A backup would miss that change, so the commit is not acknowledged.
    private void OnApplied(IActorContext context)
    {
        bool areApplied = !Array.Exists(_written, static one => one.NeedsRelease);
        if (areApplied)
            records.Return(context, _decision);
        if (!areApplied && context.Now < _givesUpAt)
            calls.After(context, RetryPause, Apply);
        else
            ended(context, areApplied ? null : TransactionErrors.Undecided());
    }

    private void Discard(IActorContext context, KvError error) =>
        Ask(context, _written, TransactionVerb.Discard, then => ended(then, error));

    private void EndWithoutEffect(IActorContext context) => ended(context, _error is null ? null : WithoutEffect(_error));

    private void Ask(IActorContext context, Participant[] participants, TransactionVerb verb, Action<IActorContext> done)
    {
        bool settles = verb is TransactionVerb.Apply or TransactionVerb.Discard;
        KeyCalls.ForEach(context, participants, Call, done);

        bool Call(IActorContext now, Participant one, Action<IActorContext> next)
        {
            if (_error is not null && !settles)
                return false;
            bool confirms = verb == TransactionVerb.Prepare && !NeedsIntent(one);
            var step = new TransactionOperation(confirms ? TransactionVerb.Confirm : verb, id)
            {
                Commands = settles ? [] : one.Commands,
                Version = one.Version,
                Decision = _decision,
            };
            calls.Send(now, one.Key, step, attempt.Options, (then, call) =>
            {
                (_error, one.Receipt) = (_error ?? call.Result.Error, call.Receipt);
                one.NeedsRelease &= !call.Result.IsSuccess || verb is TransactionVerb.Prepare or TransactionVerb.Confirm;
                if (!settles && call.Result.ValueOrDefault is { } reply)
                    one.Take(reply, replies: null);
                next(then);
            });
            return true;
        }
    }
}
