using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>A register at its proposer, for transactions. Its intent is a key without a name, which no client can use.</summary>
/// <param name="Origin">The request that has read it.</param>
/// <param name="Ballot">The version of that request.</param>
internal sealed record RegisterValue(RegisterContent Content, RegisterRequest Origin, long Ballot, int ValueBytesMax) : HeldValue
{
    // Leases have ended before the value was read, so a replay finds the same ones.
    private static readonly LockRules Frozen = new(static _ => TimeSpan.Zero);

    private readonly RegisterContent _atStart = Content;

    public override ulong Version => Content.Keys.Select(static key => StableHash.Of(key.Name.Span, (ulong)key.Version))
        .Concat(Content.Leases.Select(static lease => (ulong)lease.Version))
        .Concat(Content.Ids.TakeLast(1).Select(static id => StableHash.Of(Encoding.ASCII.GetBytes(id.Id))))
        .Aggregate(Content.Tree.Entries.Digest, WatchedVersion.Mix);

    public override ulong History => WatchedVersion.Mix(Version, Content.Marks is [.., var last] ? last.Attempt : 0);

    public override ReadOnlyMemory<byte> Intent => Content.Intent;

    // The client has its versions from the prepare.
    public override ReadOnlyMemory<byte> Basis
    {
        get
        {
            var output = new ByteWriter(sizeof(ulong));
            output.UInt64(WriteVersion);
            return output.Written;
        }
    }

    public override ulong WriteVersion => (ulong)Ballot;

    public override bool NeedsRead => Origin.NeedsRound;

    public override bool HasGrown => Content.Bytes + Content.Tree.Entries.Bytes > _atStart.Bytes + _atStart.Tree.Entries.Bytes
        && (Content.Bytes > _atStart.Bytes || Growth.AddsData(_atStart.Tree.Entries, Content.Tree.Entries));

    /// <summary>Its steps get their versions at once, and not at a replay.</summary>
    public bool HasFinalVersions { get; init; }

    /// <summary>No key that its commands have written has a later version.</summary>
    public long LastVersion => Ballot + Requests;

    private long FirstVersion => HasFinalVersions ? Ballot : RegisterSteps.PendingVersion;

    /// <summary>The requests that have changed it in this transaction. Each has the next version.</summary>
    private int Requests { get; init; }

    /// <summary>Runs an access in its turn among the requests of a register.</summary>
    public static (KvResult<StrongResult> Result, RegisterContent Content) Access(
        IActorContext context, RegisterContent content, RegisterRequest call, long version, LockRules locks, int valueBytesMax)
    {
        if (content.Intent.IsEmpty)
        {
            RegisterRequest empty = call with { Request = call.Request with { Steps = [] } };
            var expiry = new RegisterChange(content, empty, version, locks, valueBytesMax) { Recent = RecentTimes.Of(context) };
            _ = expiry.Run();
            content = expiry.Content;
        }

        var value = new RegisterValue(content, call with { Operation = null }, version, valueBytesMax)
        {
            Key = call.Key,
            NowMillis = call.NowMillis,
        };
        if (!((KeyAccess)call.Operation!).Run(context, value).TryGetValue(out AccessResult? done, out KvError? error))
            return (error, content);
        RegisterContent after = ((RegisterValue)done.Value).Content;
        if (!ReferenceEquals(after, content) && after.Intent.IsEmpty)
            after = RecordedIds.WithoutOld(after, call, RecentTimes.Of(context));
        return (HeldRegisterRequest.ResultOf(TransactionCodec.Encode(done.Reply)), after);
    }

    public override KvResult<HeldValue> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results) =>
        Run(context, commands, results, preparedVersion: null);

    public override HeldValue WithIntent(IActorContext context, ReadOnlyMemory<byte> intent)
    {
        var others = Content.Keys.RemoveAll(static key => key.Name.IsEmpty);
        var entry = new KeyEntry(Name: default, Version: 0, FencingToken: 0, new ValueContent(intent, null, NowMillis));
        return this with { Content = Content with { Keys = intent.IsEmpty ? others : others.Insert(0, entry) } };
    }

    // Another owner may have the hold. A new instance is written under a later ballot, which refuses that owner's pinned prepare.
    public override HeldValue Fenced() => this with { Content = Content with { } };

    // The commands have run on this very content, so only a faulty peer's intent can fail.
    public override HeldValue Replay(IActorContext context, Intent intent) =>
        (this with
        {
            NowMillis = intent.NowMillis,
            ValueBytesMax = ReplayedBytesMaxOf(ValueBytesMax),
            Origin = Origin with { Work = WorkLimits.OfReplay },
        })
            .Run(context, intent.Commands, [], (long)new ByteReader(intent.Basis).UInt64()).ValueOrDefault is RegisterValue after
            ? after with { ValueBytesMax = ValueBytesMax, Origin = Origin }
            : this;

    public override SiblingSet ToDraft() =>
        new RegisterState(Promised: 1, WriteVersion, Content.ToValue(NowMillis)) { Entries = Content.Tree.Entries }.ToSet();

    public override HeldValue WithEntries(EntryTree entries) => this with { Content = Content with { Tree = new KeyTree(entries) } };

    // The versions in a draft are those of a read. The client has got that of the prepare.
    public override HeldValue Adopt(SiblingSet draft, Intent intent)
    {
        RegisterContent content = RemovalMarks.InPlaceOf(RegisterState.Of(draft).Decode() ?? Content, Content);
        var writes = new KeyWrites(CallOf(Origin.Request), (long)new ByteReader(intent.Basis).UInt64(), ValueBytesMax);
        foreach (ReadOnlyMemory<byte> name in intent.Commands.Select(NameOf))
        {
            if (content.KeyOf(name) is { } key)
                content = writes.Store(content, new StrongStep(StepKind.Put, name), key.Value, key.Structure);
        }

        return this with { Content = content };
    }

    private static ReadOnlyMemory<byte> NameOf(CommandOperation command)
    {
        try
        {
            return command.Command is { } known ? known.KeysOf(command.Request).FirstOrDefault() : command.Parts.ElementAtOrDefault(1);
        }
        catch (RedisException)
        {
            return default;
        }
    }

    private static StrongStep DescriptionOf(StrongStep step) =>
        new(step.IsOfLock ? StepKind.Inspect : step.WritesKey ? StepKind.Get : step.Kind, step.Key);

    private KvResult<HeldValue> Run(
        IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results, long? preparedVersion)
    {
        (RegisterContent content, long workBytes, int requests) = (Content, 0, Requests);
        while (results.Count < commands.Count)
        {
            CommandOperation next = commands[results.Count];
            if ((workBytes += content.Bytes) > WorkBytesMax && preparedVersion is null && results.Count > 0)
                break;
            if (NameOf(next).IsEmpty)
                return TransactionErrors.Unreadable();
            KvError? refusal = null;
            if (next.Request.Name == TransactionSteps.VersionName)
                results.Add(new CommandResult(Reply.Status(RemovalMarks.VersionOf(content, NameOf(next))).Bytes));
            else if (next.Request.Name != RegisterSteps.CommandName)
                (content, refusal) = RunCommands(context, content, commands, results, preparedVersion ?? Ballot);
            else if (RunSteps(ref content, ref requests, next, results, preparedVersion ?? FirstVersion) is { } error)
                return error;
            if (refusal is not null && preparedVersion is null)
                return refusal;
        }

        return ReferenceEquals(content, Content) ? this : this with { Content = content, Requests = requests };
    }

    private (RegisterContent Content, KvError? Refusal) RunCommands(
        IActorContext context, RegisterContent content, IReadOnlyList<CommandOperation> commands, List<CommandResult> results, long version)
    {
        ReadOnlyMemory<byte> name = NameOf(commands[results.Count]);
        RegisterRequest call = CallOf(new StrongRequest(Key.Bucket, [new StrongStep(StepKind.Put, name)]));
        RegisterRequest[] calls = [.. commands.Skip(results.Count).Take(RequestBatch.RequestsMax)
            .TakeWhile(next => NameOf(next).Span.SequenceEqual(name.Span)).Select(next => call with { Operation = next })];
        var run = new RegisterCommands(content, calls, version, Frozen, ValueBytesMax);
        results.AddRange(run.Run(context.Random, calls.Length).Select(static result => result.ValueOrDefault is { Steps: [var step] } done
            ? new CommandResult(step.Value, !done.Succeeded ? null : step.Version == 0 ? KeyEventKind.Delete : KeyEventKind.Put)
            : new CommandResult(RedisException.Of(result.Error!).Reply.Bytes)));
        return (run.Content, run.Refusal);
    }

    private KvError? RunSteps(
        ref RegisterContent content, ref int requests, CommandOperation command, List<CommandResult> results, long firstVersion)
    {
        if (RegisterSteps.Decode(command.Parts[^1], Key.Bucket, out StepsMode mode) is not { } request
            || requests == RegisterSteps.RequestsMax)
            return TransactionErrors.Unreadable();
        if (mode == StepsMode.Describe)
            request = new StrongRequest(Key.Bucket, [.. request.Steps.Select(DescriptionOf)]);
        var change = new RegisterChange(content, CallOf(request), firstVersion + requests, Frozen, ValueBytesMax)
        {
            FirstUnseenVersion = firstVersion,
        };
        if (!change.Run().TryGetValue(out StrongResult? result, out KvError? error))
            return error;
        bool changes = mode == StepsMode.Run && !ReferenceEquals(change.Content, content);
        var outcome = new StepsOutcome(result, IsRepeated: request.Id is { } id && content.IdOf(id) is not null);
        results.Add(new CommandResult(RegisterSteps.Encode(outcome), changes ? KeyEventKind.Put : null));
        (content, requests) = changes ? (change.Content, requests + 1) : (content, requests);
        return null;
    }

    private RegisterRequest CallOf(StrongRequest request) =>
        Origin with { Request = request, NowMillis = NowMillis, TransactionBallot = Ballot };
}
