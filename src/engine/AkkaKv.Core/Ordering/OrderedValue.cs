using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>An ordinary key at its primary, for transactions.</summary>
/// <param name="Origin">The request that has read it.</param>
internal sealed record OrderedValue(PartitionView View, Election Election, OrderRequest Origin, SiblingSet Set) : HeldValue
{
    // A vector without writers.
    private static readonly ReadOnlyMemory<byte> EmptyBasis = new byte[1];

    private SiblingSet AtStart { get; init; } = Set;

    // It is taken before the commands of a draft take theirs, so that their result can follow the intent unchanged.
    private Dot IntentBallot { get; init; }

    /// <summary>Describes the latest write of its commands.</summary>
    public OperationResult Written { get; private init; } = OperationResult.Nothing;

    public override ulong Version => WatchedVersion.Of(Set);

    public override ReadOnlyMemory<byte> Intent => Set.Intent;

    public override ReadOnlyMemory<byte> Basis
    {
        get
        {
            if (Set.Seen.Newest is [] or [{ Writer: OrderBallot.Writer }])
                return EmptyBasis;
            var output = new ByteWriter(16);
            SiblingSetCodec.WriteVector(ref output, Set.Seen.Without(OrderBallot.Writer));
            return output.Written;
        }
    }

    public override bool HasGrown => Growth.AddsData(AtStart, Set);

    public override bool NeedsRead => !IsCurrent;

    /// <summary>It follows all committed writes of its key.</summary>
    public bool IsCurrent => OrderBallot.TermOf(Set.Ballot) == Election.Term || View.Inherited.IsNew(Key, Set, Election.Term);

    public override HeldValue BeginDraft(IActorContext context, long nowMillis) =>
        this with { NowMillis = nowMillis, AtStart = Set, IntentBallot = Election.NextBallot(context) };

    // Under one vector, a fold may have replaced the pages, and a commit may have dropped the masks.
    public override bool IsSameObjectAs(HeldValue other) => ((OrderedValue)other).Set is var theirs && (Set == theirs
        || (Set.Seen.Equals(theirs.Seen) && Set.StoredPlain.Length == theirs.StoredPlain.Length
            && Set.StoredEntries.Count == theirs.StoredEntries.Count && Set.IsPaged == theirs.IsPaged
            && (!Set.IsPaged || Set.StoredEntries.Root == theirs.StoredEntries.Root)));

    // The replica gives each stored version a new origin, and would repeat the edits of a tree with an older one.
    public override HeldValue Rebase(HeldValue result, HeldValue start)
    {
        var after = (OrderedValue)result;
        EntryTree before = ((OrderedValue)start).Set.StoredEntries, stored = Set.StoredEntries, next = after.Set.StoredEntries;
        return Set.IsPaged && after.Set.IsPaged && next.Origin == before.Origin && stored.Index.Root == before.Index.Root
            ? after with { Set = after.Set.With(new EntryTree(next.Root, next.Source, next.Index) { Origin = stored.Origin }) }
            : result;
    }

    // The client gets the context of the result with its intent, because it does not wait for the application.
    public override (HeldValue WithIntent, HeldValue? Result) Prepare(IActorContext context, Intent intent, HeldValue? result)
    {
        SiblingSet claimed = SetWith(intent.Encode(), (result as OrderedValue)?.IntentBallot ?? Election.NextBallot(context));
        var after = (OrderedValue)(result ?? (this with { Set = claimed }).WithIntent(context, intent: default).Replay(context, intent));
        Invariant.Require(claimed.Ballot > Set.Ballot, "an intent follows the stored value", Key);
        Invariant.Require(after.Set.Ballot > claimed.Ballot, "a result follows its intent", Key);
        return (this with { Set = claimed, Written = after.Written }, after);
    }

    public override KvResult<HeldValue> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results) =>
        Run(context, commands, results, isReplay: false);

    public override CommandRun BeginCommands(IActorContext context, CommandOperation first) => KeyWriter.Restart(
        new CommandRun(found: null, NowMillis, View.Gateway.Limits.ValueBytesMax, context.Random), View, Key, first, Set, NowMillis);

    public override HeldValue? TryWrite(IActorContext context, CommandRun run)
    {
        OperationBatch batch = new OperationBatch().Begin(View, Election, Set, NowMillis);
        return batch.Write(context, [Origin], run).ValueOrDefault is { } written ? this with { Set = batch.Set, Written = written } : null;
    }

    public override HeldValue WithIntent(IActorContext context, ReadOnlyMemory<byte> intent) =>
        this with { Set = SetWith(intent, Election.NextBallot(context)) };

    // Writes without an order may have arrived since the prepare. They are concurrent: a pop must not take one of their elements.
    public override HeldValue Replay(IActorContext context, Intent intent)
    {
        SiblingSet prepared = Layers.AtBasis(Set, intent.Basis);
        if (intent.HasLostString(prepared))
            return this;
        var after = (OrderedValue)(this with { Set = prepared, NowMillis = intent.NowMillis })
            .Run(context, intent.Commands, [], isReplay: true).Value;
        return prepared == Set ? after : after with { Set = Layers.WithUnorderedOf(after.Set, Set) };
    }

    // A draft is applied only after its commit, so it needs no masks.
    public override SiblingSet ToDraft() => Layers.Committed(Set);

    public override HeldValue WithEntries(EntryTree entries) => this with { Set = ToDraft().With(entries) };

    public override HeldValue Adopt(SiblingSet draft, Intent intent) => this with { Set = Layers.AfterDraft(Set, draft) };

    // A replica frees a plain value when it expires, so a later APPEND or PERSIST could find nothing.
    public override IReadOnlyList<CommandOperation> Condense(IReadOnlyList<CommandOperation> commands)
    {
        if (commands is [] or [{ Overwrites: true }] || StructuredValue.ExistsAt(Set, NowMillis))
            return commands;
        StoredValue? value = StoredValue.Of(ClientView.SiblingsOf(Set, NowMillis, withoutValues: false, forCommands: true));
        if (value is not null && commands.All(IsEdit) && IsEditOfLongString(value))
        {
            return value.ExpiresAt is { } end
                ? [Holds.Intent.NeedsString, .. commands, new(Request.Of("pexpireat", [], Request.Digits(end)).Parts, IsResp3: false)]
                : [Holds.Intent.NeedsString, .. commands];
        }

        Request write = value is null ? Request.Of("del", [[]]) : GenericCommands.StoreRequest([], value, replaces: true);
        var store = new CommandOperation(write.Parts, IsResp3: false);
        return value is { ExpiresAt: null } && View.Ring.Buckets.DefaultExpiryOf(Key, NowMillis) != 0
            ? [store, new CommandOperation(Request.Of("persist", [[]]).Parts, IsResp3: false)]
            : [store];
    }

    private static bool AsksForVersion(CommandOperation command) => command.Request.Name == TransactionSteps.VersionName;

    private static bool IsEdit(CommandOperation command) =>
        command.Request.Name is "append" or "setrange" or "setbit" or "bitfield" or "expire" or "pexpire" or "expireat" or "pexpireat";

    // The result ends no later than the value at the start, so a replay that finds nothing has no lasting effect.
    private bool IsEditOfLongString(StoredValue result) => AtStart is { HasPaths: false, Plain: [{ Content: var start }] }
        && Math.Min(start.Payload.Length, result.Bytes.Length) > View.Replica.Pages.Shape.InlineBytesMax
        && (start.ExpiresAtMillis == 0 || result.ExpiresAt <= start.ExpiresAtMillis);

    private SiblingSet SetWith(ReadOnlyMemory<byte> intent, Dot ballot) =>
        Set is { Count: > 0, Seen.Newest: [{ Writer: OrderBallot.Writer }] } && Layers.Committed(Set) == Set
            ? new SiblingSet(Set.Seen.With(ballot), Set.StoredPlain, Set.StoredEntries, intent)
            : Layers.WrittenBack(Set, ballot, new(default, null, NowMillis, IsTombstone: true) { Yields = true }).WithIntent(intent);

    // A refusal aborts the transaction. A replay follows the commit, so it continues.
    private KvResult<HeldValue> Run(
        IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results, bool isReplay)
    {
        if (commands.Count == 0)
            return this;
        (OperationBatch batch, List<OrderRequest> requests) = isReplay || commands.Count > 1
            ? (new(isReplay ? ReplayedBytesMaxOf(View.Gateway.Limits.ValueBytesMax) : null), new(commands.Count))
            : View.Loop.ForOneCommand;
        requests.Clear();
        batch.Begin(View, Election, Set, NowMillis);
        while (batch.Results.Count < commands.Count && (isReplay || batch.WorkBytes <= WorkBytesMax))
        {
            // The version for a WATCH must show the commands before it, which may be those of another member of its group.
            while (requests.Count < commands.Count && (requests.Count == batch.Results.Count || !AsksForVersion(commands[requests.Count])))
                requests.Add(Origin with { Operation = commands[requests.Count] });
            if (AsksForVersion(commands[batch.Results.Count]))
                batch.Results.Add(WatchedVersion.ResultOf(batch.Set, NowMillis));
            else
                batch.RunNext(context, requests);
            if (batch.Refusal is { } refusal && !isReplay)
                return refusal;
        }

        OperationResult? written = null;
        foreach (KvResult<OperationResult> result in batch.Results)
        {
            results.Add(result.Error is { } error
                ? new CommandResult(RedisException.Of(error).Reply.Bytes)
                : new CommandResult(result.Value.Reply, result.Value.Change));
            written = result.ValueOrDefault is { Change: not null } change ? change : written;
        }

        return written is null ? this : this with { Set = batch.Set, Written = written };
    }
}
