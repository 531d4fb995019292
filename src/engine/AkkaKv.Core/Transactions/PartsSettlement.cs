using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Brings the outcome of a large transaction to all keys in its <see cref="RecordParts"/>, one part after the other.</summary>
/// <param name="outcome">The application or the discard that the root asks for.</param>
/// <param name="isSweep">It removes the root too. Until then the coordinator and the origins may ask that for the outcome.</param>
/// <param name="ended">Is called once.</param>
internal sealed class PartsSettlement(KeyCalls calls, TransactionOperation outcome, DecisionRecord root, bool isSweep, Action ended)
{
    private int _next;
    private bool _isAnyLeft;

    // The parts of a wide commit go only when all owners have applied it, and only the sweep waits for that.
    private bool MayRemove => isSweep || !root.IsWide;

    private RequestOptions Options =>
        isSweep && root.IsWide ? KeyCalls.Majority with { W = calls.Routes.Ring.OwnersPerPartition } : KeyCalls.Majority;

    // A sweep returns every few seconds, so it does not go past a failure.
    public void Next(IActorContext context)
    {
        if (_next < root.Parts && !(isSweep && _isAnyLeft))
        {
            // Sequence 0 is decided from the start, so this only reads.
            DecisionId part = DecisionRecord.PartOf(outcome.Decision.Record, _next++);
            calls.SendToRecord(context, StepOf(TransactionVerb.DecideAbort, part), (now, found, error) => OnRead(now, part, found, error));
            return;
        }

        ended();
        if (isSweep && !_isAnyLeft)
            calls.SendToRecord(context, StepOf(TransactionVerb.RemoveRecord, outcome.Decision), static (_, _, _) => { });
    }

    private TransactionOperation StepOf(TransactionVerb verb, DecisionId record) => outcome with { Verb = verb, Decision = record };

    private void OnRead(IActorContext context, DecisionId part, DecisionRecord? found, KvError? error)
    {
        if (found is null)
        {
            OnPartEnded(context, isGone: error is null);
            return;
        }

        (bool areSettled, RequestOptions options) = (true, Options);
        calls.SendAll(context, found.Keys, key => KeyCall.Of(key, outcome, options), OnKey, OnAllKeys);

        void OnKey(IActorContext then, KeyCallEnded call) => areSettled &= call.Result.IsSuccess;

        void OnAllKeys(IActorContext then)
        {
            if (areSettled && MayRemove)
                calls.SendToRecord(then, StepOf(TransactionVerb.RemoveRecord, part), (now, _, error) => OnPartEnded(now, error is null));
            else
                OnPartEnded(then, isGone: false);
        }
    }

    private void OnPartEnded(IActorContext context, bool isGone)
    {
        _isAnyLeft |= !isGone;
        Next(context);
    }
}
