using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The settings under which ordered writes run.</summary>
internal interface IWriteRules
{
    GatewayOptions Gateway { get; }

    ReplicaOptions Replica { get; }

    BucketCatalog Buckets { get; }

    /// <inheritdoc cref="CommandRun.MissesOwner"/>
    bool MissesOwner { get; }
}

/// <summary>Numbers the ordered writes of one term.</summary>
internal interface IBallots
{
    Dot NextBallot(IActorContext context);
}

/// <summary>Computes the object of one key after its ordered writes. It sends and stores nothing.</summary>
internal sealed class KeyWriter
{
    private IWriteRules _rules = null!;
    private IBallots _ballots = null!;
    private SiblingSet? _set;

    /// <summary>The time of all writes, in Unix milliseconds.</summary>
    public long NowMillis { get; private set; }

    /// <summary>The object after the writes.</summary>
    public SiblingSet Set
    {
        get => _set ??= SiblingSetCodec.TryDecode(Lone, out SiblingSet set) ? set : throw new InvariantException("a lone value decodes");
        set => (_set, Lone) = (value, default);
    }

    /// <summary>The encoded <see cref="Set"/> after the usual overwrite, which is decoded only on demand; else empty.</summary>
    public ReadOnlyMemory<byte> Lone { get; private set; }

    public bool IsChanged { get; set; }

    /// <summary>The bytes of values that the writes have gone through.</summary>
    public long WorkBytes { get; set; }

    /// <summary>Gives a run the values of a key, and the rules.</summary>
    public static CommandRun Restart(CommandRun run, IWriteRules rules, StoreKey key, OrderedOperation first, SiblingSet set, long now)
    {
        run.Restart(
            first.Overwrites ? null : ClientView.SiblingsOf(set, now, withoutValues: false, forCommands: true, withTags: false), now);
        (run.MissesOwner, run.DefaultExpiryMillis) = (rules.MissesOwner, rules.Buckets.DefaultExpiryOf(key, now));
        run.Work = rules.Replica.Work;
        return run;
    }

    public void Begin(IWriteRules rules, IBallots ballots, SiblingSet start, long nowMillis) =>
        (_rules, _ballots, NowMillis, Set, IsChanged, WorkBytes) = (rules, ballots, nowMillis, start, false, 0);

    /// <summary>Brings the changes of commands into <see cref="Set"/>.</summary>
    public KvResult<OperationResult> Write(IActorContext context, StoreKey key, CommandRun run, bool withoutContext)
    {
        if (run.Value is { ContentType: null, IsStructured: false, ExpiresAt: null or <= ValueContent.LastMillis } plain
            && plain.Bytes.Length <= Math.Min(_rules.Replica.Pages.Shape.InlineBytesMax, _rules.Gateway.Limits.ValueBytesMax)
            && Layers.IsReplaceable(Set))
            return WriteLone(context, plain, withoutContext);
        (PutRequest? put, IReadOnlyList<Change>? changes) = run.ToWrite(wasWritten: !Set.Seen.IsEmpty);

        // The commands have checked the size of a string.
        bool isChecked = run.Value is { IsStructured: false };
        if (put is not null
            && RequestChecks.CheckPut(isChecked ? put with { Value = default } : put, _rules.Gateway.Limits, now: default) is { } invalid)
            return invalid;
        long expiresAt = put?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0;
        var content = new ValueContent(put?.Value ?? default, put?.ContentType, NowMillis, expiresAt, put is null);
        return Write(context, key, content, Set.Seen, changes);
    }

    /// <summary>A put, an update or a delete, if the key meets its requirement.</summary>
    public KvResult<OperationResult> Write(IActorContext context, StoreKey key, WriteOperation write) => IsMet(write)
        ? Write(context, key, write.Content, write.Requires == WriteRequirement.Read ? write.Context : Set.Seen)
        : OrderErrors.Changed();

    public KvResult<OperationResult> Delete(IActorContext context, StoreKey key) =>
        Write(context, key, new ValueContent(default, null, NowMillis, IsTombstone: true), Set.Seen);

    /// <inheritdoc cref="CommandOperation.IsCleanup"/>
    public OperationResult Clean(IActorContext context, StoreKey key)
    {
        // A request that began before an expiry may still prolong the value, so the sweep lags by the timeout.
        (Dot ballot, long passed) = (_ballots.NextBallot(context), NowMillis - (long)_rules.Gateway.Timeout.TotalMilliseconds);
        if (Cleanup.Swept(key, Set, ballot, passed, RecentTimes.Of(context)) is not { } swept)
            return OperationResult.Nothing;
        (Set, IsChanged) = (Layers.AfterOrdered(Set, swept, ballot), true);
        return OperationResult.Cleaned;
    }

    private bool IsMet(WriteOperation write) => write.Requires switch
    {
        WriteRequirement.None or WriteRequirement.Read => Set.Seen.Covers(write.Context),
        WriteRequirement.Unchanged when write.Context.IsEmpty => !StructuredValue.HasAnyValue(Set, NowMillis),
        _ => Set.Seen.Covers(write.Context) && write.Context.Covers(Set.Seen),
    };

    private OperationResult WriteLone(IActorContext context, StoredValue value, bool withoutContext)
    {
        Dot ballot = _ballots.NextBallot(context);
        (_set, Lone) = (null, SiblingSetCodec.EncodeLone(ballot.Counter, value.Bytes.Span, NowMillis, value.ExpiresAt ?? 0));
        (IsChanged, WorkBytes) = (true, WorkBytes + Lone.Length);
        return withoutContext ? OperationResult.Stored : OperationResult.Stored with { Seen = VersionVector.Of(ballot) };
    }

    private KvResult<OperationResult> Write(
        IActorContext context, StoreKey key, ValueContent content, VersionVector replaces, IReadOnlyList<Change>? changes = null)
    {
        Dot ballot = _ballots.NextBallot(context);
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
                Set, Set.WithoutHidden(NowMillis), put.In(_rules.Buckets), ballot, NowMillis, _rules.Replica, RecentTimes.Of(context));
}
