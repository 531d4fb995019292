using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>A register as the commands of a transaction change it. It is immutable, so a change costs nothing until it is stored.</summary>
/// <param name="Origin">The request that has read it.</param>
/// <param name="Ballot">The version of that request.</param>
internal sealed record RegisterValue(RegisterContent Content, RegisterRequest Origin, long Ballot, int ValueBytesMax)
{
    // The bytes of values that the commands of one step may go through, on an event loop.
    private const long WorkBytesMax = 256 << 20;

    // So many commands of one key share the decoding of its value.
    private const int SharedCommandsMax = 256;

    // Leases have ended before the value was read, so a replay finds the same ones.
    private static readonly LockRules Frozen = new(static _ => TimeSpan.Zero);

    public required StoreKey Key { get; init; }

    /// <summary>All commands run at this time.</summary>
    public required long NowMillis { get; init; }

    /// <summary>Its steps get their versions at once, and not at a replay.</summary>
    public bool HasFinalVersions { get; init; }

    /// <summary>No key that its commands have written has a later version.</summary>
    public long LastVersion => Ballot + Requests;

    private long FirstVersion => HasFinalVersions ? Ballot : RegisterSteps.PendingVersion;

    /// <summary>The requests that have changed it in this transaction. Each has the next version.</summary>
    private int Requests { get; init; }

    /// <param name="results">Gets one for each command that has run. Those past the limit of work do not; the first does.</param>
    public KvResult<RegisterValue> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results) =>
        Run(context, commands, results, preparedVersion: null);

    /// <summary>The intent of an earlier release is a key without a name, which no client can use.</summary>
    public RegisterValue WithoutIntent() =>
        this with { Content = Content with { Keys = Content.Keys.RemoveAll(static key => key.Name.IsEmpty) } };

    /// <summary>The value after the commands of a committed intent. Their work has no limit.</summary>
    /// <remarks>The node that took it may have had a higher limit of values, unless that is a setting outside 1 to 16 MiB.</remarks>
    public RegisterValue Replay(IActorContext context, Intent intent) =>
        (this with
        {
            NowMillis = intent.NowMillis,
            ValueBytesMax = ValueBytesMax is < 1 << 20 or > 16 << 20 ? ValueBytesMax : 16 << 20,
            Origin = Origin with { Work = WorkLimits.OfReplay },
        })
            .Run(context, intent.Commands, [], (long)new ByteReader(intent.Basis).UInt64()).ValueOrDefault is { } after
            ? after with { ValueBytesMax = ValueBytesMax, Origin = Origin }
            : this;

    /// <summary>The value after a committed intent with a draft.</summary>
    /// <remarks>The versions in a draft are those of a read. The client has got that of the prepare.</remarks>
    public RegisterValue Adopt(SiblingSet draft, Intent intent)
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

    private KvResult<RegisterValue> Run(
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
        RegisterRequest[] calls = [.. commands.Skip(results.Count).Take(SharedCommandsMax)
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

/// <param name="Change">The kind of its write; null when it has changed nothing.</param>
public readonly record struct CommandResult(ReadOnlyMemory<byte> Reply, KeyEventKind? Change = null);
