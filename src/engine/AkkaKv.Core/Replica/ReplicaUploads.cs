using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using Work = AkkaKv.Core.Replica.StagedWork<AkkaKv.Core.Versions.SiblingSet, AkkaKv.Core.Replica.ReplicaChange>;

namespace AkkaKv.Core.Replica;

/// <param name="WrittenBytes">Null when the store has refused the pages.</param>
internal sealed record UploadSaved(Upload Upload, ReplicaPutRequest Step, long? WrittenBytes) : Message;

/// <summary>Timer: ends the uploads whose clients have left.</summary>
internal sealed record UploadsDue : Message;

/// <summary>The uploads at one replica. See ADR 106.</summary>
/// <remarks>
/// Only the commit changes the key. It is an ordinary write whose head names the uploaded pages, and the other owners fetch those. So a
/// crash or a refusal before it leaves only unused pages. Each step has entered the replica's bound, and leaves it with its response.
/// </remarks>
internal sealed class ReplicaUploads(
    ReplicaOptions options, RequestBound bound, StagedRecords<SiblingSet, ReplicaChange> records, ReplicaPages pages)
{
    private const int CommitsRemembered = 256;

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(30);

    private readonly List<Upload> _open = [];

    // The owners may need longer to fetch a value than a request may wait, so its client repeats the commit.
    private readonly Queue<(ulong Id, Dot Dot)> _committed = new();
    private bool _hasTimer;

    /// <returns>False for a write that is no step of an upload.</returns>
    public bool TryTake(IActorContext context, ReplicaPutRequest put)
    {
        if (UploadStep.Decode(put.Content) is not { } step)
            return false;
        Upload? upload = Find(put.Key, step.Id);
        upload?.UsedAt = context.Now;
        if (step.Verb == UploadVerb.Commit)
            records.Change(context, put.Key, new ReplicaChange.Put(put) { Commits = step });
        else if (upload?.Stage == UploadStage.Saving || !HasMemory(context, put))
            Respond(context, put, ReplicaOutcome.Busy);
        else if (step.Number <= upload?.Steps)
            Respond(context, put, ReplicaOutcome.Done);
        else if (upload is null && step.Verb == UploadVerb.Begin)
            Begin(context, put, step);
        else if (upload is not null && step.Verb == UploadVerb.Add && step.Number == upload.Steps + 1)
            Add(context, put, upload, step.Content);
        else
            Refuse(context, put, UploadErrors.Unknown());
        return true;
    }

    public void OnSaved(IActorContext context, UploadSaved saved)
    {
        Upload upload = saved.Upload;
        Invariant.Require(upload.Stage == UploadStage.Saving, "an upload waits for its pages", upload.Stage);
        (upload.Stage, upload.Tree.MemoryBytes) = (UploadStage.Open, upload.RestingBytes);
        Respond(context, saved.Step, saved.WrittenBytes is null ? ReplicaOutcome.InsufficientStorage : ReplicaOutcome.Done);
        if (saved.WrittenBytes is not { } written)
            End(context, upload);
        else if ((upload.UnsweptBytes += written) > upload.Tree.Entries.Bytes)
            Sweep(context, upload);
    }

    public void OnDue(IActorContext context)
    {
        _open.FindAll(one => one.Stage == UploadStage.Open && context.Now - one.UsedAt >= IdleMax).ForEach(idle => End(context, idle));
        _hasTimer = false;
        StartTimer(context);
    }

    /// <summary>Runs a commit in its turn among the changes of the key.</summary>
    public void Commit(IActorContext context, Work work, ReplicaChange.Put change)
    {
        (ReplicaPutRequest put, UploadStep step, SiblingSet held) = (change.Request, change.Commits!, work.Staged!);
        if (_committed.LastOrDefault(one => one.Id == step.Id).Dot is { Counter: > 0 } earlier && held.Seen.Covers(earlier))
        {
            change.Response = ResponseOf(context, put, held, earlier);
            records.FinishWhenDurable(context, work, change);
        }
        else if (Find(put.Key, step.Id) is not { Stage: UploadStage.Open } upload || step.Number != upload.Steps + 1)
        {
            Refuse(context, put, UploadErrors.Unknown());
        }
        else if (upload.IsOvertakenIn(held.Seen.Join(put.Context)))
        {
            End(context, upload);
            Refuse(context, put, UploadErrors.Unknown());
        }
        else if (upload.RefusalOf(held, put) is { } refusal)
        {
            Respond(context, put, refusal);
        }
        else
        {
            Replace(context, work, change, upload);
        }
    }

    /// <summary>Refuses a piece of a replaced copy, so that its client starts again.</summary>
    public void RefuseLate(IActorContext context, ReplicaChange.Put piece) => Refuse(context, piece.Request, UploadErrors.Ended());

    private static ReplicaPutResponse ResponseOf(IActorContext context, ReplicaPutRequest put, SiblingSet set, Dot dot)
    {
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        int siblings = set.WithoutEntries().VisibleAt(now) + (StructuredValue.ExistsAt(set, now) ? 1 : 0);
        return new ReplicaPutResponse(put.Ticket, ReplicaOutcome.Done, dot, SiblingSetCodec.Encode(set), set.Seen, siblings);
    }

    private static void Sweep(IActorContext context, Upload upload)
    {
        upload.UnsweptBytes = 0;
        context.Send(context.Self, new SweepWanted([upload.Tree.Key]));
    }

    private void Replace(IActorContext context, Work work, ReplicaChange.Put change, Upload upload)
    {
        (ReplicaPutRequest put, SiblingSet held, long now) = (change.Request, work.Staged!, context.ClusterNow.ToUnixTimeMilliseconds());
        ReplicaPutRequest delete = put with { Content = new ValueContent(default, null, now, IsTombstone: true), LastWriteWins = true };
        WriteEffect deleted = PutRules.EffectOf(held, held.WithoutHidden(0), delete, upload.NextDot, now, options, RecentTimes.Of(context));

        // The expiry of a value that this replica has missed would outlive the delete, and remove the new value.
        if ((held.Seen.Covers(put.Context) ? deleted.Refusal : UpdateErrors.Behind()) is { } refusal)
        {
            Refuse(context, put, refusal);
            return;
        }

        SiblingSet next = upload.After(deleted.Set);
        change.Response = ResponseOf(context, put, next, upload.NextDot);
        if (upload.Tree.Entries is { IsPaged: true, Summary.Live: > 0 })
            pages.Records.Rebase(work.Key, upload.Structure);
        records.Write(context, work, next, change.Response.Object, change);
        _committed.Enqueue((upload.Id, upload.NextDot));
        if (_committed.Count > CommitsRemembered)
            _committed.Dequeue();
        End(context, upload);
    }

    private void Begin(IActorContext context, ReplicaPutRequest put, UploadStep step)
    {
        VersionVector seen = PageStore.Of(context).TryRead(context, put.Key)?.Seen ?? VersionVector.Empty;
        Dot first = CopyDots.Next(context, seen, CopyDots.MillisOf(context));
        var tree = new UnfinishedTree(StoreKey.OfStored(put.Key.Bytes.ToArray())) { MemoryBytes = Upload.OverheadBytes };
        _open.Add(new Upload(step.Id, first, tree, options) { UsedAt = context.Now });
        PageStore.Of(context).Unfinished.Add(tree);
        StartTimer(context);
        Respond(context, put, ReplicaOutcome.Done);
    }

    private void Add(IActorContext context, ReplicaPutRequest put, Upload upload, ValueContent content)
    {
        (var store, KvError? refusal) = (PageStore.Of(context), null);
        try
        {
            refusal = upload.Add(content, context.ClusterNow.ToUnixTimeMilliseconds(), store);
        }
        catch (PageUnavailableException)
        {
            refusal = UploadErrors.Unknown();
        }

        if (refusal is not null)
        {
            End(context, upload);
            Refuse(context, put, refusal);
            return;
        }

        (upload.Stage, upload.Tree.MemoryBytes) = (UploadStage.Saving, upload.RestingBytes + content.Payload.Length);
        (EntryTree entries, Address replica) = (upload.Tree.Entries, context.Self);
        if (entries.Source is PageSource source)
            context.Spawn(ActorRole.Pages, new SaveCoordinator(new(store, source), entries, (then, all) => then.Send(replica, Saved(all))));
        else
            OnSaved(context, Saved(0));

        UploadSaved Saved(long? bytes) => new(upload, put, bytes);
    }

    private void End(IActorContext context, Upload upload)
    {
        Invariant.Require(upload.Stage == UploadStage.Open, "an upload ends once, with all its pages written", upload.Stage);
        upload.Stage = UploadStage.Ended;
        _open.Remove(upload);
        PageStore.Of(context).Unfinished.Remove(upload.Tree);
        if (upload.Tree.Entries.IsPaged)
            Sweep(context, upload);
    }

    private Upload? Find(StoreKey key, ulong id) => _open.Find(one => one.Id == id && one.Tree.Key.Equals(key));

    // The uploads of an event loop share room for the largest object and some steps.
    private bool HasMemory(IActorContext context, ReplicaPutRequest step) =>
        PageStore.Of(context).Unfinished.Sum(static tree => tree.MemoryBytes) + step.Content.Payload.Length
        <= options.ObjectBytesMax + (3L * options.StepBytesMax);

    private void StartTimer(IActorContext context)
    {
        if (_hasTimer || _open.Count == 0)
            return;
        context.StartTimer(IdleMax / 4, new UploadsDue());
        _hasTimer = true;
    }

    private void Refuse(IActorContext context, ReplicaPutRequest put, KvError refusal) =>
        Respond(context, put, ReplicaOutcome.StructureRefused, refusal);

    private void Respond(IActorContext context, ReplicaPutRequest put, ReplicaOutcome outcome, KvError? refusal = null)
    {
        bound.Leave();
        context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, outcome) with { Refusal = refusal, IsUploadStep = true });
    }
}
