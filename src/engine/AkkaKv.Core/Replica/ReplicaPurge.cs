using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>Takes the next step of a key's purge; sent only within a node. Answered by <see cref="ReplicaPurgeResponse"/>.</summary>
/// <param name="BeforeMillis">The purge concerns what was removed or had expired by this time.</param>
/// <param name="PassedMillis">A time that the clocks of a majority have passed; 0 when none is known.</param>
/// <param name="Mark">From the last response about the key.</param>
internal sealed record ReplicaPurgeRequest(StoreKey Key, long BeforeMillis, long PassedMillis, PurgeMark Mark, Address ReplyTo) : Message
{
    /// <summary>The replica skips what needs the other owners, or time.</summary>
    public bool OnlyRewrites { get; init; }

    /// <summary>False for a store in memory, whose patches and change lists are in no file.</summary>
    public bool HasLog { get; init; }
}

/// <param name="WaitMillis">For the two states that await a time: how long that takes.</param>
internal sealed record ReplicaPurgeResponse(PurgeNeed Need, PurgeMark Mark, long WaitMillis = 0) : Message;

/// <summary>What the purge of a key needs next.</summary>
internal enum PurgeNeed
{
    /// <summary>The key's record and the pages that it names have only what readers see.</summary>
    Nothing,

    /// <summary>The replica writes or folds the key.</summary>
    Patience,

    /// <summary>Only the leader can remove the remains.</summary>
    Cleanup,

    /// <summary>The intent of an earlier transaction has its commands.</summary>
    Settlement,

    /// <summary>A value has expired so lately that a request may still prolong it.</summary>
    Expiry,

    /// <summary>A result with a value must stay for the lifetime of its id.</summary>
    OldIds,

    /// <summary>The record is damaged, or the store refuses writes.</summary>
    Store,
}

/// <summary>Tells the remains of a key from those that clients add while its purge runs.</summary>
/// <param name="Seen">The writes that the first step found; null before it.</param>
/// <param name="Changes">The change list that must be folded up to <paramref name="Edits"/>; null before that is known.</param>
internal readonly record struct PurgeMark(VersionVector? Seen, ChangeList? Changes = null, long Edits = 0, bool IsSecondFold = false);

/// <summary>Finds the bytes of removed values in the newest records of a key, and rewrites those that need no other owner.</summary>
internal sealed class ReplicaPurge(StagedRecords<SiblingSet, ReplicaChange> records, ReplicaPages pages, RingFence fence)
{
    public void Apply(IActorContext context, Work work, ReplicaChange.Purge change)
    {
        (ReplicaPurgeRequest request, SiblingSet held) = (change.Request, work.Staged!);
        change.Response = new(PurgeNeed.Patience, request.Mark with { Seen = request.Mark.Seen ?? held.Seen });
        if (fence.Buckets.IsRetired(work.Key) && !held.Seen.IsEmpty)
        {
            records.Write(context, work, SiblingSet.Empty, default, change);
            return;
        }

        if (!work.Key.IsStrong && held.WithExpiryMarkers(Math.Min(request.PassedMillis, request.BeforeMillis)) is var marked
            && marked != held)
        {
            if (work.WritesUnderWay == 0)
                records.Write(context, work, marked, SiblingSetCodec.Encode(marked), change);
            else
                Finish(context, change, ReplicaOutcome.Done);
            return;
        }

        (PurgeNeed Need, long WaitMillis) found = default;
        if (!request.OnlyRewrites && !pages.Deferred.TryRunWarm(context, work, change, Examine))
            return;
        change.Response = change.Response with { Need = found.Need, WaitMillis = found.WaitMillis };
        if (found.Need == PurgeNeed.Nothing && request.HasLog)
            Rewrite(context, work, change);
        else
            Finish(context, change, ReplicaOutcome.Done);

        SiblingSet? Examine()
        {
            found = pages.Store.Scan(() => NeedOf(request, held));
            return null;
        }
    }

    public static void Finish(IActorContext context, ReplicaChange.Purge change, ReplicaOutcome outcome) =>
        context.Send(change.Request.ReplyTo, outcome switch
        {
            ReplicaOutcome.Done => change.Response!,
            ReplicaOutcome.Busy or ReplicaOutcome.BusyUnsure => new(PurgeNeed.Patience, change.Request.Mark),
            _ => new(PurgeNeed.Store, change.Request.Mark),
        });

    // A rewrite that is no larger than its record could take the reserve, which deletes need.
    private static bool LacksSpace(IActorContext context) => !context.Store.HasRoomFor(0) && context.Store.Shortage is not null;

    private static (PurgeNeed Need, long WaitMillis) NeedOf(ReplicaPurgeRequest request, SiblingSet held)
    {
        (StoreKey key, long before, long passed) = (request.Key, request.BeforeMillis, request.PassedMillis);
        if (RegisterState.IntentOf(key, held) is { IsEmpty: false } intent && Intent.MillisOf(intent) < before)
            return (PurgeNeed.Settlement, 0);
        RegisterContent? register = key.IsStrong ? RegisterState.Of(held).Decode() ?? RegisterContent.Empty : null;
        long latestResult = register is null
            ? Cleanup.LatestResultIn(held.Entries, before, Cleanup.HasElement)
            : RegisterCleanup.LatestResultIn(register, before);
        long resultsEnd = latestResult + (long)(key.IsStrong ? StrongRequest.IdLifetime : Update.IdLifetime).TotalMilliseconds;
        if (HasExpired(Math.Min(passed, before)) || (latestResult > 0 && resultsEnd < passed)
            || (register is null && Cleanup.HasMasked(held, request.Mark.Seen ?? held.Seen)))
            return (PurgeNeed.Cleanup, 0);

        // A reset that still has an effect stays, so only the first step asks for its removal.
        if (register is null && request.Mark.Seen is null && Cleanup.HasOldResets(held, passed))
            return (PurgeNeed.Cleanup, 0);
        if (latestResult > 0)
            return (PurgeNeed.OldIds, resultsEnd - passed);
        return passed < before && (HasExpired(before) || (register is null && held.WithExpiryMarkers(before) != held))
            ? (PurgeNeed.Expiry, before - passed)
            : default;

        bool HasExpired(long millis) => register is null ? Cleanup.HasExpired(held, millis) : RegisterCleanup.HasExpired(register, millis);
    }

    private void Rewrite(IActorContext context, Work work, ReplicaChange.Purge change)
    {
        SiblingSet held = work.Staged!;
        if (held.IsPaged && pages.Store.Values.Find(work.Key) is { ChangeList: { } changes } value)
        {
            change.Response = Fold(context, work, value, changes, change.Response!.Mark);
        }
        else if (PatchRules.MayHavePatch(context, pages.Store, work))
        {
            if (!LacksSpace(context))
            {
                // The record below a patch has the bytes that the edits have overwritten.
                work.NeedsWholeWrite = true;
                records.Write(context, work, held, SiblingSetCodec.Encode(held), change);
                work.NeedsWholeWrite = false;
                return;
            }

            change.Response = change.Response! with { Need = PurgeNeed.Store };
        }

        Finish(context, change, ReplicaOutcome.Done);
    }

    // Removed entries stay in the pages of the base, and in the edits that had added them. A key that is written all the time always has
    // edits. It takes two folds, because a page of its change list may have edits from both sides of the first.
    private ReplicaPurgeResponse Fold(IActorContext context, Work work, OpenValue value, ChangeList changes, PurgeMark mark)
    {
        if (mark.Changes != changes)
            mark = mark with { Changes = changes, Edits = changes.Newest.Edits, IsSecondFold = false };
        else if (!mark.IsSecondFold && changes.Base.Edits >= mark.Edits)
            mark = mark with { Edits = changes.Newest.Edits, IsSecondFold = true };
        bool isFolded = changes is { Edits: 0, Spilling: null } || (mark.IsSecondFold && changes.Base.Edits >= mark.Edits);
        if (isFolded && value.Durable?.Base == changes.Base.Tree)
            return new(PurgeNeed.Nothing, mark);
        if (LacksSpace(context))
            return new(PurgeNeed.Store, mark);
        if (changes.Base.Edits < mark.Edits)
            pages.Fold(context, changes);
        else if (work.WritesUnderWay == 0)
            pages.Apply(context, work, ReplicaChange.NewBase.Instance);
        return new(PurgeNeed.Patience, mark);
    }
}
