using AkkaKv.Api;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Upgrades;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Runs one step of an <see cref="IntentSettlement"/>. It does no harm if it runs twice.</summary>
public sealed record IntentTask(IntentStep Step) : LeaderTask;

/// <summary>Puts the outcomes of an earlier release's transactions into the log. No other task passes a key with an intent.</summary>
internal sealed class IntentRuns(Leaderships node, GroupKeys keys)
{
    // An intent names its decision within these first bytes.
    private const int IntentHeadBytes = 32;

    /// <summary>The encoded intent or decision record of a version; empty for none.</summary>
    public static ReadOnlyMemory<byte> IntentOf(StoreKey key, KeyVersion version) =>
        key.IsStrong ? version.Register.Content?.Intent ?? default : version.Lone.IsEmpty ? version.Set.Intent : default;

    /// <returns>Null while the request must wait.</returns>
    public TaskEnd? Run(IActorContext context, OpenRequest open, IntentStep step)
    {
        // No power cut may undo a step in one group, while another group keeps the next step.
        keys.State.NeedsSync = true;
        StoreKey key = keys.Current(step.Key);
        if (keys.FindWithIntent(context, open, key, overwrites: false) is not { } before)
            return null;
        try
        {
            return IntentOf(key, before) is not { IsEmpty: false } stored ? TaskEnd.Empty
                : key.IsDecision ? RunOnRecord(context, key, before, stored, step)
                : RunOnIntent(context, open, key, before, step);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TaskEnd.Refusal(TransactionErrors.Unsettled);
        }
        catch (FormatException)
        {
            return TaskEnd.Refusal(TransactionErrors.Unreadable());
        }
    }

    private TaskEnd RunOnRecord(IActorContext context, StoreKey key, KeyVersion before, ReadOnlyMemory<byte> stored, IntentStep step)
    {
        DecisionRecord record = DecisionRecord.Decode(stored) ?? throw new FormatException(key.ToString());
        if (step.Action == IntentAction.Read || (step.Action != IntentAction.Remove && !record.Stages(step.Decision)))
            return new TaskEnd(stored);
        stored = step.Action == IntentAction.Remove ? default
            : (record with { Staged = null, IsCommitted = step.Action == IntentAction.Commit }).Encode();
        var after = KeyVersion.Of(WithoutIntent(context, before.Set).WithIntent(stored), before.ReadAt);
        keys.Publish(context, key, before, after, stored.Length);
        return new TaskEnd(stored);
    }

    private TaskEnd? RunOnIntent(IActorContext context, OpenRequest open, StoreKey key, KeyVersion before, IntentStep step)
    {
        ReadOnlyMemory<byte> stored = IntentOf(key, before);
        if (step.Action is not (IntentAction.Commit or IntentAction.Abort)
            || (Intent.DecisionOf(stored) ?? throw new FormatException(key.ToString())) != step.Decision)
            return new TaskEnd(stored[..Math.Min(stored.Length, IntentHeadBytes)]);
        Intent? committed = step.Action == IntentAction.Abort ? null : Intent.Decode(stored) ?? throw new FormatException(key.ToString());
        SiblingSet? draft = null;
        if (committed is { Draft.IsEmpty: false } && (draft = DraftOf(context, key, committed)) is null)
            return null;
        KeyVersion? after =
            key.IsStrong ? RegisterAfter(context, open, key, before, committed, draft) : ValueAfter(context, key, before, committed, draft);
        if (after is null)
            return null;

        // Each owner of the intent has its draft too, so the entry has only the change of that.
        KeyVersion basis = draft is { IsPaged: true } ? KeyVersion.Of(before.Set.With(draft.StoredEntries), before.ReadAt) : before;
        keys.Publish(context, key, basis, after, after.Bytes);
        context.Count(Counter.IntentsSettled);
        return TaskEnd.Empty;
    }

    /// <returns>Null while the replica copies the draft from another owner.</returns>
    private SiblingSet? DraftOf(IActorContext context, StoreKey key, Intent intent)
    {
        if (!ObjectHead.TryDecode(intent.Draft, out ObjectHead head))
            throw new FormatException(key.ToString());
        SiblingSet? draft = head.IsPaged ? PageStore.Of(context).ReadDraft(key, head) : head.Set;
        if (draft is null)
            context.Send(keys.ReplicaOf(context, key), new DraftWanted(key, head.Digest));
        return draft;
    }

    private KeyVersion ValueAfter(IActorContext context, StoreKey key, KeyVersion before, Intent? committed, SiblingSet? draft)
    {
        SiblingSet set = WithoutIntent(context, before.Set);
        if (committed is not null)
            set = new IntentReplay(key, committed, node.Ring.Buckets) { Draft = draft, NextBallot = NextBallot }.On(set);
        return KeyVersion.Of(KeyRunner.Committed(PageStore.Of(context), key, set), before.ReadAt);

        Dot NextBallot() => keys.State.NextBallot(context);
    }

    // The keys get the versions that the intent names, because the client may have them.
    private KeyVersion? RegisterAfter(
        IActorContext context, OpenRequest open, StoreKey key, KeyVersion before, Intent? committed, SiblingSet? draft)
    {
        if (keys.Registers.NextVersionOf(context, open, key, before) is not { } version)
            return null;
        long now = committed?.NowMillis ?? context.ClusterNow.ToUnixTimeMilliseconds();
        RegisterRequest call = keys.Registers.CallOf(context, key, new StrongRequest(key.Bucket, []), now);
        var held = new RegisterValue(before.Register.Content!, call, version, keys.Registers.ValueBytesMax) { Key = key, NowMillis = now };
        RegisterValue value = held.WithoutIntent();
        if (committed is not null)
            value = draft is null ? value.Replay(context, committed) : value.Adopt(draft, committed);
        return keys.Registers.VersionOf(context, key, before, value.Content, value.LastVersion);
    }

    // An intent belongs to the ordered layer, so its removal needs a later ballot.
    private SiblingSet WithoutIntent(IActorContext context, SiblingSet set)
    {
        var tombstone = new ValueContent(default, null, context.ClusterNow.ToUnixTimeMilliseconds(), IsTombstone: true) { Yields = true };
        return Layers.WrittenBack(set, keys.State.NextBallot(context), tombstone).WithIntent(default);
    }
}
