using System.Collections.Immutable;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Upgrades;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Backups;

/// <summary>The keys of a backup as a recovery would leave them: each intent is applied or dropped by its decision. See ADR 106.</summary>
/// <param name="mergedOf">Returns the merge of all copies of any key of the backup, with its intent.</param>
/// <param name="buckets">The newest that a node of the backup knew.</param>
public sealed class SettledCopy(Func<StoreKey, SiblingSet> mergedOf, BucketCatalog buckets)
{
    // Each key of a large transaction would otherwise read all the others. Callers may share it between threads.
    private ImmutableDictionary<DecisionId, bool> _staged = [];

    /// <summary>Opens the paged draft that the intent of a key names.</summary>
    public Func<StoreKey, ObjectHead, SiblingSet> DraftOf { get; init; } = static (key, _) => throw Unknown(key);

    /// <summary>False when each node was copied at its own moment.</summary>
    public bool IsInstant { get; init; } = true;

    /// <summary>The object of an ordinary key.</summary>
    /// <exception cref="FormatException">A newer release wrote its intent or the decision.</exception>
    public SiblingSet ObjectOf(StoreKey key)
    {
        SiblingSet set = mergedOf(key);
        return CommittedOf(key, set.Intent) is { } intent ? ReplayOf(key, intent).On(set) : set.WithIntent(default);
    }

    /// <summary>The keys of a register.</summary>
    /// <exception cref="FormatException">A newer release wrote the register, its intent or the decision.</exception>
    public RegisterContent RegisterOf(StoreKey key)
    {
        var state = RegisterState.Of(mergedOf(key));
        RegisterContent content = state.Decode() ?? throw Unknown(key);
        return CommittedOf(key, content.Intent) is { } intent ? ReplayOf(key, intent).On(content, state) : content;
    }

    private static FormatException Unknown(StoreKey key) => new(key.ToString());

    private IntentReplay ReplayOf(StoreKey key, Intent intent) => new(key, intent, buckets)
    {
        Draft = intent.Draft.IsEmpty ? null
            : !ObjectHead.TryDecode(intent.Draft, out ObjectHead head) ? throw Unknown(key)
            : head.IsPaged ? DraftOf(key, head) : head.Set,
    };

    private Intent? CommittedOf(StoreKey key, ReadOnlyMemory<byte> encoded)
    {
        if (encoded.IsEmpty)
            return null;
        Intent intent = Intent.Decode(encoded) ?? throw Unknown(key);
        return HasCommitted(intent.Decision) ? intent : null;
    }

    // A record outlives the intents of its commit, so at one instant an absent or reused one means an abort.
    private bool HasCommitted(DecisionId decision)
    {
        StoreKey key = DecisionRecord.KeyOf(decision.Record);
        if (IntentOf(key) is not { IsEmpty: false } encoded)
            return false;
        DecisionRecord record = DecisionRecord.Decode(encoded) ?? throw Unknown(key);

        // Copies of different moments can hide the proof of a commit that was acknowledged before all of them:
        // 1. The owners of this key are copied with the intent.
        // 2. The transaction is applied, and its record may then serve the next one.
        // 3. The owners of another key are copied without the intent, or those of the record with a later sequence number.
        if (!IsInstant && (record.Stages(decision) || record.Sequence > decision.Sequence))
            return true;
        return record.Commits(decision) || (record.Stages(decision) && HasAllIntents(decision, record.Keys));
    }

    private bool HasAllIntents(DecisionId decision, IReadOnlyList<StoreKey> keys)
    {
        if (!_staged.TryGetValue(decision, out bool hasAll))
            _staged = _staged.SetItem(decision, hasAll = keys.All(key => Intent.DecisionOf(IntentOf(buckets.Current(key))) == decision));
        return hasAll;
    }

    /// <summary>The encoded intent or decision of any key; empty for none.</summary>
    private ReadOnlyMemory<byte> IntentOf(StoreKey key) => RegisterState.IntentOf(key, mergedOf(key));
}
