using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Copies and keeps the large drafts of an earlier release's transactions at one replica.</summary>
/// <remarks>
/// Invariant: the replica stores an intent that names a draft only once that is sealed here, and keeps the draft as long as the intent.
/// So whatever makes an intent survive, a majority, a transfer or a backup, makes its draft survive too.
/// </remarks>
internal sealed class ReplicaDrafts(StagedRecords<SiblingSet, ReplicaChange> records)
{
    // A sealed draft must last until a refused write is repeated.
    private const int SealedTicksMax = 6;

    // Clients wait for other keys meanwhile, so a copy takes smaller steps than a repair.
    private const int StepShare = 8;

    private static readonly TimeSpan TickPeriod = TimeSpan.FromSeconds(1);

    private readonly List<DraftTree> _drafts = [];
    private readonly Dictionary<Address, DraftTree> _fetches = [];

    public RingSnapshot? Ring { get; set; }

    /// <summary>The digest of the draft that a set's intent names; 0 for none.</summary>
    public static ulong NamedBy(StoreKey key, SiblingSet? set) => set is null ? 0 : Intent.DraftDigestOf(RegisterState.IntentOf(key, set));

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case DraftWanted wanted: Obtain(context, wanted.Key, wanted.Digest, usesReserve: true); break;
            case DraftsDue: OnDue(context); break;
            default: throw new InvariantException($"the drafts do not handle {message.GetType().Name}");
        }
    }

    /// <summary>Why a set cannot be stored yet; null when it can. The copy of a missing draft begins.</summary>
    public ReplicaOutcome? RefusalOf(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, SiblingSet set)
    {
        // A damaged record is replaced in any case. The next sweep then copies the draft.
        if (NamedBy(work.Key, set) is not (not 0 and var digest) || work.Staged is null || NamedBy(work.Key, work.Staged) == digest)
            return null;
        return Obtain(context, work.Key, digest, usesReserve: !Intent.NeedsSpace(RegisterState.IntentOf(work.Key, set))) switch
        {
            ReplicaOutcome.Done => null,
            ReplicaOutcome.InsufficientStorage => ReplicaOutcome.InsufficientStorage,
            _ => ReplicaOutcome.Busy,
        };
    }

    /// <summary>Opens the draft that the key's record names, as after a restart.</summary>
    /// <returns>False while a draft of the key has pages that a sweep could not find.</returns>
    public bool TryOpenAll(IActorContext context, StoreKey key) =>
        (NamedByRecord(context, key) is not (> 0 and var digest) || Obtain(context, key, digest, usesReserve: true) == ReplicaOutcome.Done)
        && !_drafts.Exists(draft => draft.Stage == DraftStage.Copying && draft.Key.Equals(key));

    /// <returns>False for the fetch of a value.</returns>
    public bool TryEnd(IActorContext context, FetchEnded fetch)
    {
        if (!_fetches.Remove(fetch.Fetch, out DraftTree? draft))
            return false;
        if (fetch.Merged is { IsPaged: true } copy)
            Anchor(context, draft, copy.StoredEntries);
        else
            (draft.Stage, draft.LacksSpace) = (DraftStage.Failed, fetch.LacksSpace);
        return true;
    }

    /// <returns>Null when the record cannot be read.</returns>
    private static ulong? NamedByRecord(IActorContext context, StoreKey key) =>
        context.Store.Read(key, StoreSpace.Objects, out ReadOnlyMemory<byte> stored) == StoreOutcome.Done
        && ObjectHead.TryDecode(stored, out ObjectHead head)
            ? NamedBy(key, head.Set)
            : null;

    private static void Anchor(IActorContext context, DraftTree draft, EntryTree saved)
    {
        draft.Take(saved);
        draft.Stage = DraftStage.Anchoring;
        context.Spawn(ActorRole.Pages, new AnchorWrite(draft));
    }

    private ReplicaOutcome Obtain(IActorContext context, StoreKey key, ulong digest, bool usesReserve, NodeId? source = null)
    {
        if (Find(key, digest) is not { } draft)
        {
            draft = Add(context, key, digest, usesReserve);
            if (NamedByRecord(context, key) == digest && draft.TryOpen(PageStore.Of(context).SourceOf(key)))
                draft.Stage = DraftStage.Sealed;
            else
                Copy(context, draft, source);
        }

        draft.IdleTicks = 0;
        return draft.Stage switch
        {
            DraftStage.Sealed => ReplicaOutcome.Done,
            DraftStage.Failed => draft.LacksSpace ? ReplicaOutcome.InsufficientStorage : ReplicaOutcome.PagesMissing,
            _ => ReplicaOutcome.Busy,
        };
    }

    // The copy starts from the key's present value, because a draft that removes a range shares most pages with that.
    private void Copy(IActorContext context, DraftTree draft, NodeId? source)
    {
        (var pages, NodeId self) = (PageStore.Of(context), context.Self.Node);
        NodeId[] members = [.. Ring?.MembersInOrder.Select(static member => member.Node) ?? []];
        NodeId[] owners = Ring is null ? [] : JointOwners.Of(Ring, (int)context.Self.Number).Except(self);
        NodeId[] sources = [.. owners.Concat(members).Prepend(source ?? self).Except([self])];
        SiblingSet held = (pages.IsDamaged(draft.Key) ? null : pages.TryRead(context, draft.Key)) ?? SiblingSet.Empty;
        var fetch = new FetchCoordinator(pages, pages.SourceOf(draft.Key), held, VersionVector.Empty, sources, context.Self)
        {
            Draft = draft.Digest,
            ThirdNodes = members,
            UsesReserve = draft.UsesReserve,
            Options = pages.Options with
            {
                FetchBytes = Math.Max(1, pages.Options.FetchBytes / StepShare),
                StepPages = Math.Max(1, pages.Options.StepPages / StepShare),
            },
        };
        draft.Stage = DraftStage.Copying;
        _fetches.Add(context.Spawn(ActorRole.Request, fetch), draft);
    }

    private DraftTree? Find(StoreKey key, ulong digest) => _drafts.Find(draft => draft.Digest == digest && draft.Key.Equals(key));

    private DraftTree Add(IActorContext context, StoreKey key, ulong digest, bool usesReserve)
    {
        var draft = new DraftTree(key, digest) { UsesReserve = usesReserve };
        PageStore.Of(context).Unfinished.Add(draft);
        Watch(context, draft);
        return draft;
    }

    private void Watch(IActorContext context, DraftTree draft)
    {
        if (_drafts.Count == 0)
            context.StartTimer(TickPeriod, new DraftsDue());
        _drafts.Add(draft);
    }

    private void OnDue(IActorContext context)
    {
        foreach (DraftTree unused in _drafts.FindAll(draft => IsUnusedAfterTick(context, draft)))
        {
            unused.Stage = DraftStage.Ended;
            _drafts.Remove(unused);
            PageStore.Of(context).Unfinished.Remove(unused);
            context.Send(context.Self, new SweepWanted([unused.Key]));
        }

        if (_drafts.Count > 0)
            context.StartTimer(TickPeriod, new DraftsDue());
    }

    private bool IsUnusedAfterTick(IActorContext context, DraftTree draft) => draft.Stage switch
    {
        DraftStage.Sealed when NamedBy(draft.Key, records.WorkOf(draft.Key)?.Staged) == draft.Digest => false,
        DraftStage.Sealed => NamedByRecord(context, draft.Key) is { } named && named != draft.Digest && ++draft.IdleTicks >= SealedTicksMax,
        _ => draft.Stage == DraftStage.Failed,
    };

    private sealed record DraftsDue : Message, IDraftNews;

    private sealed class AnchorWrite(DraftTree draft) : Actor
    {
        private int _tries;

        public override void Start(IActorContext context) => context.Send(context.Self, new SaveDue());

        public override void Receive(IActorContext context, Message message)
        {
            if (message is not StoreWriteResponse done)
            {
                StoreKey page = PageKeys.Of(draft.Key, draft.Anchor);
                var write = new StoreWriteRequest(page, draft.EncodeAnchor(), 0, context.Self, StoreSpace.Pages);
                context.SendToStore(write with { IsCopy = true, FreesSpace = draft.UsesReserve });
            }
            else if (!SaveDue.TryLater(context, done.Outcome, ++_tries))
            {
                draft.Stage = done.Outcome == StoreOutcome.Done ? DraftStage.Sealed : DraftStage.Failed;
                draft.LacksSpace = done.Outcome == StoreOutcome.InsufficientStorage;
                context.Stop();
            }
        }
    }
}
