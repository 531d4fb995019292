using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Runs operations of one key on its object, one after the other. It sends and stores nothing.</summary>
internal sealed class OperationBatch
{
    private PartitionView _view = null!;
    private Election _election = null!;
    private long _nowMillis;
    private long? _readBytesMax;
    private SiblingSet? _set;

    /// <summary>For commands that have committed: the limit of values in the place of this node's. Else null.</summary>
    public int? ReplayedBytesMax { get; init; }

    public long WorkBytes { get; private set; }

    /// <summary>The object after the operations.</summary>
    public SiblingSet Set
    {
        get => _set ??= SiblingSetCodec.TryDecode(Lone, out SiblingSet set) ? set : throw new InvariantException("a lone value decodes");
        private set => (_set, Lone) = (value, default);
    }

    /// <summary>The encoded <see cref="Set"/> after the usual overwrite, which is decoded only on demand; else empty.</summary>
    public ReadOnlyMemory<byte> Lone { get; private set; }

    public bool IsChanged { get; private set; }

    /// <summary>One for each operation that has run.</summary>
    public List<KvResult<OperationResult>> Results { get; } = new(capacity: 1);

    /// <inheritdoc cref="CommandRun.Refusal"/>
    public KvError? Refusal { get; private set; }

    /// <summary>Further operations would keep the event loop too long.</summary>
    public bool IsFull => WorkBytes >= CommandRun.WorkBytesMax;

    private ReplicaOptions Bounds =>
        ReplayedBytesMax is { } bytes ? _view.Replica with { ShareBytesMax = ObjectBounds.ShareOf(bytes), IsReplay = true } : _view.Replica;

    /// <param name="nowMillis">The wall clock for all operations.</param>
    /// <param name="readBytesMax">As <see cref="CommandRun.ReadBytesMax"/>.</param>
    public OperationBatch Begin(PartitionView view, Election election, SiblingSet start, long nowMillis, long? readBytesMax = null)
    {
        Results.Clear();
        (_view, _election, _nowMillis, _readBytesMax) = (view, election, nowMillis, readBytesMax);
        (Set, IsChanged, WorkBytes, Refusal) = (start, false, 0, null);
        return this;
    }

    /// <summary>Gives a run the values of a key, and the rules of its primary.</summary>
    public static CommandRun Restart(CommandRun run, PartitionView view, StoreKey key, OrderedOperation first, SiblingSet set, long now)
    {
        run.Restart(
            first.Overwrites ? null : ClientView.SiblingsOf(set, now, withoutValues: false, forCommands: true, withTags: false), now);
        (run.MissesOwner, run.DefaultExpiryMillis) = (view.Unreachable != 0, view.Ring.Buckets.DefaultExpiryOf(key, now));
        run.Work = view.Replica.Work;
        return run;
    }

    public void Clear()
    {
        Results.Clear();
        Set = SiblingSet.Empty;
    }

    /// <param name="isCurrent">False lets only an overwrite come first.</param>
    /// <param name="takesAll">It continues when it is full.</param>
    public OperationBatch Run(IActorContext context, List<OrderRequest> requests, bool isCurrent, bool takesAll)
    {
        while (Results.Count < requests.Count && (takesAll || !IsFull)
            && (isCurrent || IsChanged || requests[Results.Count].Operation.Overwrites))
            RunNext(context, requests);
        return this;
    }

    /// <summary>Runs the first operation that has no result yet, and the commands that can share its write.</summary>
    public void RunNext(IActorContext context, List<OrderRequest> requests)
    {
        OrderRequest next = requests[Results.Count];
        switch (next.Operation)
        {
            case KeyAccess access: Results.Add(Access(context, next, access)); break;
            case var _ when !Set.Intent.IsEmpty: Results.Add(TransactionErrors.Unsettled); break;
            case CommandOperation { IsCleanup: true }: Results.Add(Clean(context, next.Key)); break;
            case CommandOperation: RunCommands(context, requests, commandsMax: requests.Count - Results.Count); break;
            case WriteOperation write when IsMet(write): Results.Add(Write(context, next.Key, write.Content, ReplacedBy(write))); break;
            default: Results.Add(OrderErrors.Changed()); break;
        }
    }

    /// <summary>Gives the unchanged object a ballot of this term.</summary>
    public void WriteBack(IActorContext context, List<OrderRequest> requests)
    {
        // Only a delete outranks a value that was set without a majority. Any other command has merely found nothing.
        bool yields = !requests.Exists(static one => one.Operation is CommandOperation { Deletes: true });
        Set = Layers.WrittenBack(Set, _election.NextBallot(context), new(default, null, _nowMillis, IsTombstone: true) { Yields = yields });
    }

    /// <summary>The result of an operation, once <see cref="Set"/> is committed.</summary>
    public KvResult<OperationResult> CommittedResultOf(int index, OrderRequest request) =>
        request is { WithoutContext: false, Operation: CommandOperation { IsBarrier: true } } && Results[index].ValueOrDefault is { } read
            ? read with { Seen = Set.Seen }
            : Results[index];

    private VersionVector ReplacedBy(WriteOperation write) => write.Requires == WriteRequirement.Read ? write.Context : Set.Seen;

    private bool IsMet(WriteOperation write) => write.Requires switch
    {
        WriteRequirement.None or WriteRequirement.Read => Set.Seen.Covers(write.Context),
        WriteRequirement.Unchanged when write.Context.IsEmpty => !StructuredValue.HasAnyValue(Set, _nowMillis),
        _ => Set.Seen.Covers(write.Context) && write.Context.Covers(Set.Seen),
    };

    private KvResult<OperationResult> Access(IActorContext context, OrderRequest request, KeyAccess access)
    {
        var value = new OrderedValue(_view, _election, request, Set) { Key = request.Key, NowMillis = _nowMillis };
        if (!access.Run(context, value).TryGetValue(out AccessResult? done, out KvError? error))
            return error;
        (var after, ReadOnlyMemory<byte> reply) = ((OrderedValue)done.Value, TransactionCodec.Encode(done.Reply));
        (Set, IsChanged, WorkBytes) = (after.Set, IsChanged || after.Set != Set, WorkBytes + reply.Length);
        return after.Written with { Reply = reply };
    }

    // A request that began before an expiry may still prolong the value, so the sweep lags by the timeout.
    private OperationResult Clean(IActorContext context, StoreKey key)
    {
        (Dot ballot, long passed) = (_election.NextBallot(context), _nowMillis - (long)_view.Gateway.Timeout.TotalMilliseconds);
        if (Cleanup.Swept(key, Set, ballot, passed, RecentTimes.Of(context)) is not { } swept)
            return OperationResult.Nothing;
        (Set, IsChanged) = (Layers.AfterOrdered(Set, swept, ballot), true);
        return OperationResult.Cleaned;
    }

    private void RunCommands(IActorContext context, List<OrderRequest> requests, int commandsMax)
    {
        OrderRequest first = requests[Results.Count];
        CommandRun run = ReplayedBytesMax is { } bytesMax
            ? new CommandRun(found: null, _nowMillis, bytesMax, context.Random)
            : _view.Loop.Commands ??= new(found: null, _nowMillis, _view.Gateway.Limits.ValueBytesMax, context.Random);
        Restart(run, _view, first.Key, first.Operation, Set, _nowMillis).ReadBytesMax = _readBytesMax;
        (run.Work, run.Scripts) = (Bounds.Work, _view.Gateway.Scripts.Runner);
        do
        {
            run.Run((CommandOperation)requests[Results.Count + run.Count].Operation);
        }
        while (run.Count < commandsMax && run.TakesMore
            && requests[Results.Count + run.Count].Operation is CommandOperation { IsCleanup: false });

        WorkBytes += run.WorkBytes;
        KvResult<OperationResult> written = run.IsChanged ? Write(context, requests, run) : OperationResult.Nothing;
        if (written.Error is not null && run.Count > 1)
        {
            // One command has made the value too large for all.
            RunCommands(context, requests, commandsMax: 1);
            return;
        }

        Refusal ??= run.Refusal ?? written.Error;
        for (int index = 0; index < run.Count; index++)
            Results.Add(written.ValueOrDefault is { } shared ? run.ResultOf(index, shared) : written);
    }

    private OperationResult WriteLone(IActorContext context, StoredValue value, bool withoutContext)
    {
        Dot ballot = _election.NextBallot(context);
        (_set, Lone) = (null, SiblingSetCodec.EncodeLone(ballot.Counter, value.Bytes.Span, _nowMillis, value.ExpiresAt ?? 0));
        (IsChanged, WorkBytes) = (true, WorkBytes + Lone.Length);
        return withoutContext ? OperationResult.Stored : OperationResult.Stored with { Seen = VersionVector.Of(ballot) };
    }

    /// <summary>Brings the changes of commands into <see cref="Set"/>.</summary>
    public KvResult<OperationResult> Write(IActorContext context, List<OrderRequest> requests, CommandRun run)
    {
        if (run.Value is { ContentType: null, IsStructured: false, ExpiresAt: null or <= ValueContent.LastMillis } plain
            && plain.Bytes.Length <= Math.Min(_view.Replica.Pages.Shape.InlineBytesMax, _view.Gateway.Limits.ValueBytesMax)
            && Layers.IsReplaceable(Set))
            return WriteLone(context, plain, requests.TrueForAll(static one => one.WithoutContext));
        StoreKey key = requests[0].Key;
        (PutRequest? put, IReadOnlyList<Change>? changes) = run.ToWrite(wasWritten: !Set.Seen.IsEmpty);

        // The commands have checked the size of a string.
        bool isChecked = run.Value is { IsStructured: false };
        if (put is not null && ReplayedBytesMax is null
            && RequestChecks.CheckPut(isChecked ? put with { Value = default } : put, _view.Limits, now: default) is { } invalid)
            return invalid;
        long expiresAt = put?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0;
        var content = new ValueContent(put?.Value ?? default, put?.ContentType, _nowMillis, expiresAt, put is null);
        return Write(context, key, content, Set.Seen, changes);
    }

    private KvResult<OperationResult> Write(
        IActorContext context, StoreKey key, ValueContent content, VersionVector replaces, IReadOnlyList<Change>? changes = null)
    {
        Dot ballot = _election.NextBallot(context);
        WriteEffect effect = replaces.Equals(Set.Seen) && !ContentTypes.IsStructured(content.ContentType)
            && Layers.Overwritten(Set, ballot, content) is { } lone
            ? new WriteEffect(lone, 1)
            : EffectOf(context, new(key, replaces, content, LastWriteWins: false, Ticket: 0, context.Self) { Changes = changes }, ballot);
        WorkBytes += EditedString.WorkBytesOf(content.Payload) + (Set.Count * 32L);
        if (effect.Refusal is { } error)
            return error;
        (Set, IsChanged) = (effect.Set, true);
        return new OperationResult(effect.Results)
        {
            Change = CommandRun.KindOf(content.IsTombstone, content.ContentType),
            Seen = Set.Seen,
            Siblings = effect.Siblings - (content.IsTombstone ? 1 : 0),
            IsStructured = ContentTypes.IsStructured(content.ContentType),
        };
    }

    private WriteEffect EffectOf(IActorContext context, ReplicaPutRequest put, Dot ballot) =>
        PutRules.RefusalOf(Set, put, ballot) is { } refusal
            ? new WriteEffect(Set, 0) { Refusal = WriteRefusals.Of(ReplicaPutResponse.Refused(0, refusal), context.Self.Node) }
            : PutRules.EffectOf(
                Set, Set.WithoutHidden(_nowMillis), put.In(_view.Ring.Buckets), ballot, _nowMillis, Bounds, RecentTimes.Of(context));
}
