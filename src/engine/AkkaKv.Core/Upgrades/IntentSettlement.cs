using System.Buffers.Binary;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Upgrades;

/// <summary>What a leader does with the intent or the decision record of a key. The numbers travel between nodes.</summary>
public enum IntentAction : byte
{
    /// <summary>Changes nothing.</summary>
    Read = 0,

    /// <summary>Applies an intent of the decision. A record in which that is staged gets the commit.</summary>
    Commit = 1,

    /// <summary>Drops an intent of the decision. A record in which that is staged gets the abort.</summary>
    Abort = 2,

    /// <summary>Removes a record.</summary>
    Remove = 3,
}

/// <summary>One step of a settlement. Its reply is what the key has afterwards: a record, the head of an intent, or no bytes.</summary>
public sealed record IntentStep(StoreKey Key, IntentAction Action = IntentAction.Read, DecisionId Decision = default);

/// <summary>The steps that rid one key of the intent, or of the decision record, that an earlier release has left.</summary>
/// <remarks>
/// Any node may take them, and several at once. Invariants: an intent is applied only after its record has the commit, the first outcome
/// that reaches a record stays, and a record is removed only after the intents of its commit. So an absent record means an abort.
/// </remarks>
internal sealed class IntentSettlement(StoreKey key)
{
    private IEnumerator<IntentStep>? _steps;

    // The reply to the last step, and the result of the last FindOutcome.
    private ReadOnlyMemory<byte> _reply;
    private IntentAction _outcome;

    public StoreKey Key => key;

    /// <param name="reply">To the step before; empty at first.</param>
    /// <returns>Null when the key is settled.</returns>
    public IntentStep? Next(ReadOnlyMemory<byte> reply)
    {
        (_reply, _steps) = (reply, _steps ?? Settle(key).GetEnumerator());
        return _steps.MoveNext() ? _steps.Current : null;
    }

    private IEnumerable<IntentStep> Settle(StoreKey one)
    {
        yield return new(one);
        IEnumerable<IntentStep> rest = !one.IsDecision && Intent.DecisionOf(_reply) is { } decision ? Finish(decision, [one])
            : DecisionRecord.Decode(_reply) is { } record && BinaryPrimitives.TryReadUInt64LittleEndian(one.Name.Span, out ulong name)
                ? Remove(name, record)
                : [];
        foreach (IntentStep step in rest)
            yield return step;
    }

    // The sequences are lazy, so each begins after the one before it has ended.
    private IEnumerable<IntentStep> Finish(DecisionId decision, IEnumerable<StoreKey> keys) =>
        FindOutcome(decision).Concat(keys.Select(one => new IntentStep(one, _outcome, decision)));

    private IEnumerable<IntentStep> Remove(ulong name, DecisionRecord record) =>
        Finish(record.Root is { } root ? DecisionRecord.DecisionOf(root) : new DecisionId(name, record.Sequence), record.Keys)
            .Concat(Enumerable.Range(0, record.Parts).Select(at => DecisionRecord.KeyOf(DecisionRecord.PartOf(name, at).Record))
                .SelectMany(Settle))
            .Append(new IntentStep(DecisionRecord.KeyOf(name), IntentAction.Remove));

    // No intent is written any more. So a staged transaction has committed if all its keys have their intents now.
    private IEnumerable<IntentStep> FindOutcome(DecisionId decision)
    {
        StoreKey recordKey = DecisionRecord.KeyOf(decision.Record);
        yield return new(recordKey);
        if (DecisionRecord.Decode(_reply) is { } staged && staged.Stages(decision))
        {
            bool hasAll = true;
            foreach (StoreKey written in staged.Keys.TakeWhile(_ => hasAll))
            {
                yield return new(written);
                hasAll = Intent.DecisionOf(_reply) == decision;
            }

            yield return new(recordKey, hasAll ? IntentAction.Commit : IntentAction.Abort, decision);
        }

        _outcome = DecisionRecord.Decode(_reply)?.Commits(decision) is true ? IntentAction.Commit : IntentAction.Abort;
    }
}
