using System.Buffers.Binary;
using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Finishes transactions without their coordinators. Each step may be repeated, and by several nodes at once.</summary>
/// <remarks>It repeats nothing itself: the next request that meets the intent, or the next sweep, asks again. See ADR 103.</remarks>
internal sealed class Settlements(KeyCalls calls)
{
    // All keys of a large transaction may ask at once. Those past this number ask again, or are settled through their parts.
    private const int RunningMax = 2 * KeyCalls.WindowMax;

    private readonly HashSet<StoreKey> _running = [];

    // The roots whose parts are being settled.
    private readonly HashSet<ulong> _roots = [];

    // All keys of a transaction may ask at once, and each recovery would fence all of them.
    private readonly Dictionary<DecisionId, List<RecordAnswer>> _resolving = [];

    private int _sweptIntents;

    /// <summary>Brings the outcome of a transaction to one of its keys.</summary>
    public void Settle(IActorContext context, StoreKey key, DecisionId decision)
    {
        if (_running.Count >= RunningMax || !_running.Add(key))
            return;
        context.Count(Counter.IntentsSettled);
        Resolve(context, decision, (then, record, error) =>
        {
            TransactionVerb verb = record?.Commits(decision) is true ? TransactionVerb.Apply : TransactionVerb.Discard;
            if (error is null)
                Send(then, key, verb, decision, (_, _) => _running.Remove(key));
            else
                _running.Remove(key);
            if (record is { Parts: > 0 })
                SettleParts(then, decision, record, isSweep: false);
        });
    }

    /// <summary>Aborts a transaction unless it has committed. The answer is a record in which it is not staged.</summary>
    public void Resolve(IActorContext context, DecisionId decision, RecordAnswer resolved)
    {
        if (!_resolving.TryAdd(decision, [resolved]))
        {
            _resolving[decision].Add(resolved);
            return;
        }

        calls.SendToRecord(context, StepOf(context, TransactionVerb.DecideAbort, decision), (then, record, error) =>
        {
            if (record?.Stages(decision) is true)
                Fence(then, decision, record, isSweep: false, End);
            else
                End(then, record, error);
        });

        void End(IActorContext then, DecisionRecord? record, KvError? error)
        {
            _resolving.Remove(decision, out List<RecordAnswer>? waiting);
            waiting!.ForEach(one => one(then, record, error));
        }
    }

    /// <summary>Settles an old intent, or removes an unused decision record.</summary>
    public void Sweep(IActorContext context, StoreKey key)
    {
        // It waits at the primary like any request, so it does not abort a living transaction.
        if (!key.IsDecision && _sweptIntents < KeyCalls.WindowMax)
        {
            _sweptIntents++;
            Send(context, key, TransactionVerb.Execute, decision: default, (_, _) => _sweptIntents--);
        }

        if (!key.IsDecision || !BinaryPrimitives.TryReadUInt64LittleEndian(key.Name.Span, out ulong name) || !_running.Add(key))
            return;

        // Sequence 0 is decided from the start, so this only reads.
        calls.SendToRecord(context, StepOf(context, TransactionVerb.DecideAbort, new DecisionId(name, Sequence: 0)), OnRead);

        void OnRead(IActorContext then, DecisionRecord? record, KvError? error)
        {
            var last = new DecisionId(name, record?.Sequence ?? 0);
            if (error is not null)
                _running.Remove(key);
            else if (record is { Staged: not null })
                Fence(then, last, record, isSweep: true, OnRead);
            else if (record is { Parts: > 0 } or { Root: not null })
                Resolve(then, DecisionRecord.DecisionOf(record.Root ?? name), (now, root, failure) => OnRoot(now, record, root, failure));
            else
                Remove(then, key, last, record);
        }

        // A part outlasts its root only if it was written after the abort.
        void OnRoot(IActorContext then, DecisionRecord swept, DecisionRecord? root, KvError? error)
        {
            _running.Remove(key);
            if (root is not null)
                SettleParts(then, DecisionRecord.DecisionOf(swept.Root ?? name), root, isSweep: true);
            else if (error is null && swept.Root is not null)
                Send(then, key, TransactionVerb.RemoveRecord, new DecisionId(name, Sequence: 0), static (_, _) => { });
        }
    }

    private static TransactionOperation StepOf(IActorContext context, TransactionVerb verb, DecisionId decision) =>
        new(verb, new TransactionId(context.Self, context.Random.NextUInt64(), BeganTicks: 0)) { Decision = decision };

    // An intent may also be missing because it was applied. The record then has the commit, which the abort does not replace.
    // An emptied bucket has lost the proof of a commit. Its other keys lose their intents too, so only the sweep needs an outcome.
    private void Fence(IActorContext context, DecisionId decision, DecisionRecord staged, bool isSweep, RecordAnswer decided)
    {
        TransactionOperation fence = StepOf(context, TransactionVerb.Fence, decision) with { Version = staged.Staged!.Holder };
        (int found, bool isMissing) = (0, false);
        calls.SendAll(context, staged.Keys, key => isMissing ? null : KeyCall.Of(key, fence, KeyCalls.Majority), OnFenced, OnAllFenced);

        void OnAllFenced(IActorContext then)
        {
            if (found == staged.Keys.Count)
                calls.SendToRecord(then, StepOf(then, TransactionVerb.DecideCommit, decision) with { Keys = staged.Keys }, decided);
            else if (!isMissing)
                decided(then, record: null, TransactionErrors.Undecided());
        }

        void OnFenced(IActorContext now, KeyCallEnded call)
        {
            TransactionReply? reply = call.Result.ValueOrDefault;
            found += reply?.Version == decision.Sequence ? 1 : 0;
            long emptied = (reply?.Generation ?? 0) - staged.Staged.Generation;
            if (isMissing || reply is not { Version: 0 } || !(emptied == 0 || (isSweep && emptied > 0)))
                return;
            isMissing = true;
            calls.SendToRecord(now, StepOf(now, TransactionVerb.AbortStaged, decision), decided);
        }
    }

    private void SettleParts(IActorContext context, DecisionId decision, DecisionRecord root, bool isSweep)
    {
        if (!_roots.Add(decision.Record))
            return;
        TransactionOperation outcome = StepOf(context, root.Commits(decision) ? TransactionVerb.Apply : TransactionVerb.Discard, decision);
        new PartsSettlement(calls, outcome, root, isSweep, () => _roots.Remove(decision.Record)).Next(context);
    }

    // An owner that got the removal but not the application would discard its intent, once the other owners are lost.
    private void Remove(IActorContext context, StoreKey record, DecisionId last, DecisionRecord? found)
    {
        RequestOptions options =
            found is { IsWide: true } ? KeyCalls.Majority with { W = calls.Routes.Ring.OwnersPerPartition } : KeyCalls.Majority;
        (bool areApplied, TransactionOperation apply) = (true, StepOf(context, TransactionVerb.Apply, last));
        calls.SendAll(context, found?.Keys ?? [], key => KeyCall.Of(key, apply, options), OnApplied, OnAllApplied);

        void OnApplied(IActorContext then, KeyCallEnded call) => areApplied &= call.Result.IsSuccess;

        void OnAllApplied(IActorContext then)
        {
            if (areApplied)
                Send(then, record, TransactionVerb.RemoveRecord, last, (_, _) => _running.Remove(record));
            else
                _running.Remove(record);
        }
    }

    private void Send(IActorContext context, StoreKey key, TransactionVerb verb, DecisionId decision, KeyAnswer ended) =>
        calls.Send(context, KeyCall.Of(key, StepOf(context, verb, decision), KeyCalls.Majority), ended);
}
