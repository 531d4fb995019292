using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>The changes of a transaction to a held key, when they are too large for memory and for an intent. See ADR 113.</summary>
/// <remarks>
/// Its client sends them in bounded steps, and <see cref="PieceSteps"/> has their commands. The entries are saved while they grow, and
/// the intent names the saved tree. Invariant: the draft uses only pages of the stored value at its start, and pages of its own.
/// </remarks>
internal sealed class LargeDraft
{
    private readonly SortedSet<byte[]> _changedNames = new(BytesComparer.Instance);
    private readonly PageStore _pages;
    private readonly DraftTree _tree;
    private readonly DraftSaves _saves;
    private HeldValue _value;
    private Stage _stage;

    // The present step has used up its work, and leaves its other commands to the next.
    private bool _hasStopped;

    // Set exactly while it is filling.
    private (HeldValue Replaced, DeferredIndex Index)? _fill;

    /// <param name="changes">The commands that have led to the value.</param>
    public LargeDraft(IActorContext context, HeldValue value, List<CommandOperation> changes)
    {
        (_pages, _value, _tree) = (PageStore.Of(context), value, new DraftTree(value.Key, digest: 0) { UsesReserve = true });
        _saves = new DraftSaves(_pages, _tree, ReplicaOf(context));
        changes.ForEach(NoteChange);
        _pages.Unfinished.Add(_tree);
        context.Send(ReplicaOf(context), new DraftBegun(_tree));
    }

    private enum Stage
    {
        /// <summary>Sweeps do not keep the pages of its value yet.</summary>
        New,

        /// <summary>It takes any command.</summary>
        Open,

        /// <summary>It takes the pieces of a new collection, whose index lags behind. Reads see the value before them.</summary>
        Filling,

        /// <summary>All its pages are saved, and the owners copy them. It no longer changes.</summary>
        Sealing,
    }

    public bool HasChanges => _changedNames.Count > 0;

    private bool IsSealed => _stage == Stage.Sealing && (_tree.IsSpread || !_tree.Entries.IsPaged);

    /// <summary>Has the replica open or copy the draft that a value's intent names, as after a change of the primary.</summary>
    /// <returns>True when the intent can be applied now.</returns>
    public static bool TryObtain(IActorContext context, HeldValue value)
    {
        ulong digest = Intent.DraftDigestOf(value.Intent);
        if (digest == 0 || PageStore.Of(context).SealedDraftOf(value.Key, digest) is not null)
            return true;
        context.Send(ReplicaOf(context), new DraftWanted(value.Key, digest));
        return false;
    }

    /// <summary>The object that an intent names.</summary>
    /// <exception cref="PageUnavailableException">This node lacks it.</exception>
    public static SiblingSet Open(IActorContext context, StoreKey key, Intent intent)
    {
        if (ObjectHead.TryDecode(intent.Draft, out ObjectHead head) && !head.IsPaged)
            return head.Set;
        var pages = PageStore.Of(context);
        return head.Set.With(pages.SealedDraftOf(key, head.Digest)?.Entries ?? throw pages.SourceOf(key).Unavailable(0));
    }

    /// <summary>Its hold lasts. The replica frees a draft that is not renewed.</summary>
    public void Renew() => _tree.IdleTicks = 0;

    /// <param name="bytesMax">Bounds the replies.</param>
    public KvResult<TransactionReply> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        if (_tree.Stage != DraftStage.Growing)
        {
            return _tree.LacksSpace
                ? ReplicaErrors.InsufficientStorage([context.Self.Node.Name]).WithShortageOf(context)
                : TransactionErrors.Conflict;
        }

        var results = new List<CommandResult>(commands.Count);
        try
        {
            if (_stage == Stage.New)
                Begin();
            for (_hasStopped = false; results.Count < commands.Count && !_hasStopped;)
            {
                if (RunNext(context, commands, results, bytesMax) is { } error)
                    return error;
            }
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }

        return new TransactionReply(results, _value.WriteVersion) { Generation = _value.Key.Generation };
    }

    /// <summary>The stored value with the intent.</summary>
    /// <param name="isUntouched">The stored object is the very one from which the draft began.</param>
    public KvResult<HeldValue> Prepare(IActorContext context, HeldValue stored, TransactionOperation step, bool isUntouched)
    {
        if (step.Verb != TransactionVerb.Prepare || !IsSealed)
            return TransactionErrors.Unreadable();
        CommandOperation[] names = [.. _changedNames.Select(static name => CommandOperation.BarrierOf(name))];
        var intent = new Intent(step.Decision, _value.NowMillis, stored.Basis, names, Grows: !_tree.UsesReserve)
        {
            Draft = SiblingSetCodec.Encode(_value.ToDraft()),
        };
        return isUntouched ? stored.Prepare(context, intent, _value).WithIntent : stored.WithIntent(context, intent.Encode());
    }

    private static Address ReplicaOf(IActorContext context) => context.Self with { Role = ActorRole.Replica };

    private static KvError? Answer(List<CommandResult> results, bool isDone)
    {
        results.Add(new CommandResult(((Reply)(isDone ? 1 : 0)).Bytes));
        return null;
    }

    // The value may have been read before a repair replaced its pages.
    private void Begin()
    {
        (EntryTree stored, EntryTree entries) = (_pages.Read(_value.Key).StoredEntries, _value.ToDraft().StoredEntries);
        if (entries.IsPaged)
            _value = _value.WithEntries(TreeEdit.Between(stored, entries).ApplyTo(stored));
        _stage = Stage.Open;
        Take(_value);
    }

    private KvError? RunNext(IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results, long bytesMax)
    {
        CommandOperation next = commands[results.Count];
        return (next.Request.Name, _stage) switch
        {
            _ when next.Parts.Length < 2 => TransactionErrors.Unreadable(),
            (PieceSteps.PaceName, _) => Answer(results, _saves.KeepsUp(context, isScattered: _stage != Stage.Filling)),
            (PieceSteps.SealName, Stage.Open or Stage.Sealing) => Answer(results, TrySeal(context)),
            (PieceSteps.AddName, Stage.Open) => BeginFill(context, next),
            (PieceSteps.FilledName, Stage.Filling) => Answer(results, TryEndFill()),
            (PieceSteps.AddName, Stage.Filling) => _pages.Scan(() => Change(context, [next], results, bytesMax)),
            (_, Stage.Filling) when next.IsRead => Read(context, next, results, bytesMax),
            (_, Stage.Open) => Change(context, [next, .. commands.Skip(results.Count + 1).TakeWhile(IsOfClient)], results, bytesMax),
            _ => TransactionErrors.Unreadable(),
        };

        static bool IsOfClient(CommandOperation command) => command.Command is { IsInternal: false };
    }

    private KvError? Read(IActorContext context, CommandOperation read, List<CommandResult> results, long bytesMax)
    {
        KvResult<AccessResult> done = AccessRules.Run(context, _fill!.Value.Replaced, [read], bytesMax);
        results.AddRange(done.ValueOrDefault?.Reply.Results ?? []);
        return done.Error;
    }

    private KvError? Change(IActorContext context, CommandOperation[] commands, List<CommandResult> results, long bytesMax)
    {
        if (!AccessRules.Run(context, _value, commands, bytesMax).TryGetValue(out AccessResult? done, out KvError? error))
            return error;
        foreach ((CommandOperation command, CommandResult result) in commands.Zip(done.Reply.Results))
        {
            results.Add(result);
            if (result.Change is not null)
                NoteChange(command);
        }

        _hasStopped = done.Reply.Results.Count < commands.Length;
        Take(done.Value);
        return null;
    }

    private KvError? BeginFill(IActorContext context, CommandOperation first)
    {
        (HeldValue replaced, _tree.Replaced, _tree.UsesReserve) = (_value, _tree.Entries, false);
        KvError? error = Change(context, [new(Request.Of("del", first.Parts[1]).Parts, IsResp3: false)], [], long.MaxValue);
        (_stage, _fill) = (Stage.Filling, (replaced, new DeferredIndex()));
        return error;
    }

    private bool TryEndFill()
    {
        DeferredIndex index = _fill!.Value.Index;
        _value = _value.WithEntries(_tree.Entries = _pages.Scan(() => index.Continue(_tree.Entries)));
        if (index.IsComplete)
            (_stage, _fill, _tree.Replaced) = (Stage.Open, null, EntryTree.Empty);
        return index.IsComplete;
    }

    private bool TrySeal(IActorContext context)
    {
        if (_stage == Stage.Sealing || !_saves.AreComplete(context))
            return IsSealed;
        _stage = Stage.Sealing;
        if (_tree.Entries.IsPaged)
            context.Send(ReplicaOf(context), new DraftCompleted(_tree));
        return IsSealed;
    }

    private void Take(HeldValue value)
    {
        EntryTree entries = _pages.Paged(value.Key, value.ToDraft()).StoredEntries;
        if (_fill is var (_, index) && entries.IsPaged)
            entries = _pages.Scan(() => index.Follow(_tree.Entries, entries, _saves.MemoryShareBytes));
        _ = entries.Index;
        (_value, _tree.Entries) = (value.WithEntries(entries), entries);
        _tree.UsesReserve = _tree.UsesReserve && !_value.HasGrown;
    }

    private void NoteChange(CommandOperation write) => _changedNames.Add(write.Command?.KeysOf(write.Request).First() ?? write.Parts[1]);
}
