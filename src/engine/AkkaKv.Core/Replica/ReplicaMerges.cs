using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The objects that other nodes send to one replica: copies of writes, hints and repairs.</summary>
internal sealed class ReplicaMerges(
    RequestBound bound,
    StagedRecords<SiblingSet, ReplicaChange> records,
    UnreadWrites unread,
    ReplicaPages pages,
    ReplicaClearing clearing,
    ReplicaSpace space)
{
    public void Take(IActorContext context, ReplicaMergeRequest merge)
    {
        var change = new ReplicaChange.Merge(merge);
        if (merge.Includes == VersionHash.Absent || ReplacedStrings.MayKeep(context, merge.Key)
            || !unread.TryWrite(context, merge.Key, merge.Includes, merge.Object, change))
            records.Change(context, merge.Key, change);
    }

    public void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Merge change)
    {
        ReplicaMergeRequest merge = change.Request;
        SiblingSet staged = work.Staged!;
        if (merge.IfHeld && staged.Seen.IsEmpty)
        {
            Finish(context, change, ReplicaOutcome.Done);
            return;
        }

        NodeId sender = merge.Source ?? merge.ReplyTo.Node;
        SiblingSet? incoming = pages.Incoming.Resolve(context, work, change, merge.Object, sender);
        change.Logged?.LacksBase =
            incoming is null && ObjectHead.TryDecode(merge.Object, out ObjectHead edit) && KeptPayload.MayHaveLostBase(edit, staged);
        if (incoming is null)
            return;
        if (change.Logged is not null)
            ReplacedStrings.OnLogged(context, work.Key, incoming, staged);
        (bool includesAll, long now) = (incoming.Includes(staged), context.ClusterNow.ToUnixTimeMilliseconds());
        change.KeepsRenewal = !includesAll && PutRules.MissesRenewal(staged, incoming.Seen, now);

        // Each replica frees an expired value by itself. Once the clocks were set back it does not, and must take the marker of another.
        if (staged.Includes(incoming) && !incoming.HasMarkerFor(staged, now))
        {
            clearing.Note(work.Key, merge);
            records.FinishWhenDurable(context, work, change);
            return;
        }

        bool replacesAll = includesAll && !staged.HasMarkerFor(incoming, now);
        SiblingSet merged = replacesAll ? incoming : staged.Merge(incoming);
        if (change.Logged is null)
            ReplacedStrings.Note(context, work.Key, staged, merged);
        if (merged.Seen.IsReadable)
            records.Write(context, work, merged, replacesAll ? merge.Object : SiblingSetCodec.Encode(merged), change);
        else
            Finish(context, change, ReplicaOutcome.TooManyWriters);
    }

    public void Finish(IActorContext context, ReplicaChange.Merge merge, ReplicaOutcome outcome)
    {
        if (merge.Logged is { } logged)
        {
            // No reachable owner has the result of the edit, and none may ever have it. Its leader then logs the whole string.
            bool isSkipped = logged.LacksBase && outcome is ReplicaOutcome.PagesMissing or ReplicaOutcome.Busy;
            logged.End(context, isSkipped ? ReplicaOutcome.Done : outcome);
            return;
        }

        bound.Leave();
        space.Unwatched.OnMerged(context, merge.Request, outcome);
        context.Send(merge.Request.ReplyTo, merge.ResponseOf(outcome));
    }
}
