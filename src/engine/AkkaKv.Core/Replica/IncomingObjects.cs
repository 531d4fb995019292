using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <summary>Turns the objects and heads that other nodes send into sets that one replica can merge.</summary>
/// <remarks>
/// A head is a change of a base, which may not be here:
/// 1. The sender makes two writes, and the first one is lost or overtaken.
/// 2. The second one waits in <see cref="CatchUps"/>, which fetches the sender's present version unless the first one arrives.
/// 3. The replica may change during that fetch, so the fetched set is merged with what it holds at the end.
/// </remarks>
internal sealed class IncomingObjects(ReplicaPages pages, StagedRecords<SiblingSet, ReplicaChange> records)
{
    private PageStore Store => pages.Store;

    /// <summary>The set to merge for another node's object. It is empty for a paged object that the replica includes.</summary>
    /// <param name="sender">The node that most likely has the pages.</param>
    /// <returns>Null when the change has failed, or is applied again after the replica has caught up.</returns>
    public SiblingSet? Resolve(IActorContext context, Work work, ReplicaChange change, ReadOnlyMemory<byte> bytes, NodeId sender)
    {
        if (SiblingSetCodec.TryDecode(bytes, out SiblingSet whole))
            return Store.Paged(work.Key, whole);
        if (ObjectHead.TryDecode(bytes, out ObjectHead head))
            return Resolve(context, work, change, head, sender);
        records.Refuse(context, change, ReplicaOutcome.Corrupt);
        return null;
    }

    private SiblingSet? Resolve(IActorContext context, Work work, ReplicaChange change, ObjectHead head, NodeId sender)
    {
        SiblingSet held = work.Staged!;
        if (sender == context.Self.Node && Store.Values.Find(work.Key) is { Proposed: { } proposed } value && head.Describes(proposed))
        {
            value.Proposed = null;
            return head.Set.With(proposed);
        }

        bool isLogged = change is ReplicaChange.Merge { Logged: not null };
        if (isLogged && head.KeepsPayload && ReplacedStrings.Of(context).Restore(work.Key, head) is { } edited)
            return edited;

        // The application of an intent is a change of its draft. After an upgrade that may not be open yet.
        if (isLogged && ReplicaDrafts.NamedBy(work.Key, held) is not 0 and var named)
            pages.Drafts.Receive(context, new DraftWanted(work.Key, named));
        if (Store.Unfinished.Count > 0 && (head.Base?.Digest ?? head.Digest) is var basis && basis != held.StoredEntries.Digest
            && !head.Describes(held.StoredEntries) && Store.SealedDraftOf(work.Key, basis) is { } draft)
            held = held.With(draft.Entries);
        SiblingSet? resolved = null;
        if (!pages.Deferred.TryRunWarm(context, work, change, () => resolved = Deltas.Resolve(held, head, isLogged)))
            return null;
        return resolved is null ? pages.CatchUps.Await(context, work, change, head, sender) : Store.Paged(work.Key, resolved);
    }

    public void Apply(IActorContext context, Work work, ReplicaChange.Fetched change)
    {
        (SiblingSet held, SiblingSet fetched) = (work.Staged!, change.Merged);
        if (!pages.CatchUps.IsWanted(work.Key) || !held.Seen.Join(fetched.Seen).IsReadable
            || ObjectHead.Of(held).Includes(ObjectHead.Of(fetched)))
        {
            records.Refuse(context, change, ReplicaOutcome.Done);
            return;
        }

        SiblingSet merged = change.Held.Includes(ObjectHead.Of(held)) ? fetched : new SetMerge(fetched, held).Finish();
        if (fetched.IsPaged)
            pages.Records.Rebase(work.Key, fetched);
        records.Write(context, work, merged, SiblingSetCodec.Encode(merged), change);
    }
}
