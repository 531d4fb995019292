using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Commits a transaction whose steps have run. See ADR 99.</summary>
/// <remarks>
/// 1. Each written key stores an intent, if it still has the version that was read. From then on it cannot change.
/// 2. Each other key confirms its version. So all keys had their versions between the two steps, and the transaction takes effect then.
/// 3. One write of a <see cref="DecisionRecord"/> commits.
/// 4. The written keys apply their intents. The client waits for that, so that listings and backups have what it was promised.
/// A single written key is its own decision: the others confirm, and then it writes under its hold.
/// </remarks>
/// <param name="ended">Gets null after a commit.</param>
internal sealed class TwoPhaseCommit(
    TransactionId id, TransactionAttempt attempt, KeyCalls calls, DecisionRecords records, Action<IActorContext, KvError?> ended)
{
    // A new primary of the record is usually elected by then.
    private const int DecisionTriesMax = 3;

    private Participant[] _written = [];
    private Participant[] _read = [];
    private DecisionId _decision;
    private KvError? _error;
    private bool _mayHaveCommitted;

    /// <summary>The error of a transaction that has certainly aborted, whatever the outcome of one of its steps was.</summary>
    public static KvError WithoutEffect(KvError cause) => cause.Outcome == KvOutcome.Indeterminate ? OrderErrors.NotBegun() : cause;

    public void Begin(IActorContext context, Participant[] all)
    {
        // Other proposers do not know the hold of a register, and its version may return. Only an intent keeps it unchanged.
        bool locksRegisters = !attempt.IsOptimistic && all.Length > 1 && Array.Exists(all, static one => one.Key.IsStrong);
        _written = Array.FindAll(all, one => one.IsWritten || (locksRegisters && one.Key.IsStrong));
        _read = [.. all.Except(_written)];
        if (_written.Length == 0)
            Ask(context, _read, attempt.IsOptimistic ? TransactionVerb.Validate : TransactionVerb.ConfirmAndRelease, EndWithoutEffect);
        else if (_written.Length == 1 && !locksRegisters)
            Ask(context, _read, TransactionVerb.Confirm, WriteOnlyKey);
        else
            records.Take(context, id, _written[0].Key, Prepare);
    }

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
        if (error is null)
            Ask(context, _written, TransactionVerb.Prepare, then => Ask(then, _read, TransactionVerb.ConfirmAndRelease, OnPrepared));
        else
            EndWithoutEffect(context);
    }

    private void OnPrepared(IActorContext context)
    {
        if (_error is null)
        {
            Decide(context, tries: 1);
            return;
        }

        records.Return(context, _decision);
        Discard(context, WithoutEffect(_error));
    }

    private void Decide(IActorContext context, int tries)
    {
        var commit = new TransactionOperation(TransactionVerb.DecideCommit, id)
        {
            Decision = _decision,
            Keys = Array.ConvertAll(_written, static one => one.Key),
        };
        StoreKey record = DecisionRecord.KeyOf(_decision.Record);
        calls.Send(context, record, commit, KeyCalls.Majority, (then, call) => OnDecided(then, call, tries));
    }

    private void OnDecided(IActorContext context, KeyCallEnded call, int tries)
    {
        _mayHaveCommitted |= call.Result.Error?.Outcome == KvOutcome.Indeterminate;
        DecisionRecord? record = call.Result.ValueOrDefault is { } reply ? DecisionRecord.Decode(reply.Results[0].Reply) : null;
        if (record?.Commits(_decision) is true)
        {
            Ask(context, _written, TransactionVerb.Apply, OnApplied);
            return;
        }

        // The next attempt opens a record among the owners of its own keys.
        if (call.Result.Error is not null)
            records.Clear();
        if (record is not null || !_mayHaveCommitted)
            Discard(context, TransactionErrors.Conflict);
        else if (call.Result.Error is not null && tries < DecisionTriesMax)
            Decide(context, tries + 1);
        else // Also without a record: it may have been removed after the commit.
            ended(context, TransactionErrors.Undecided());
    }

    // A key that has not applied its intent is released, and then its primary settles it by the record.
    private void OnApplied(IActorContext context)
    {
        if (_error is null)
            records.Return(context, _decision);
        ended(context, null);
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
            var step = new TransactionOperation(verb, id)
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
