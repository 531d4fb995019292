using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>The changes of a transaction to a held key, which only it sees, and the writes that commit them.</summary>
/// <remarks>
/// A write reuses the result of the commands if the stored object is still the one from which they started, and replays them otherwise.
/// Each write may be computed more than once. While a draft commits, a successor may begin from its result.
/// Invariant: the successor has a start version only once that result is in the key's queue, so it cannot commit on discarded changes.
/// </remarks>
internal sealed class KeyDraft
{
    private const int SmallBytesMax = 4 << 10;

    private readonly List<CommandOperation> _changes = new(capacity: 1);
    private readonly StrongBox<ulong?> _resultVersion = new();
    private readonly StrongBox<ulong?> _startVersion;
    private readonly HeldValue _start;
    private HeldValue _value;
    private HeldValue? _withIntent;
    private HeldValue? _result;
    private long _changeBytes;

    // They follow the value. Their changes are the last ones in the list.
    private UnwrittenCommands? _unwritten;

    public KeyDraft(IActorContext context, HeldValue stored)
        : this(stored.BeginDraft(context, stored.NowMillis), new StrongBox<ulong?>(stored.Version))
    {
    }

    private KeyDraft(HeldValue start, StrongBox<ulong?> version) => (_start, _value, _startVersion) = (start, start, version);

    public bool HasChanges => Large?.HasChanges ?? _changes.Count > 0;

    /// <summary>Set once the transaction changes the key in pieces. It then has all changes.</summary>
    public LargeDraft? Large { get; private set; }

    /// <summary>Computing its writes twice costs little.</summary>
    public bool IsSmall => Large is null && _changeBytes <= SmallBytesMax;

    /// <summary>It is known what the key will be if the transaction commits. A register's intent has no such result.</summary>
    public bool HasResult => _result is not null;

    /// <inheritdoc cref="HeldValue.NeedsRead"/>
    public bool NeedsRead => _start.NeedsRead;

    /// <summary>What the store has, unless another write has come between.</summary>
    public HeldValue Stored => _withIntent ?? _start;

    public KeyDraft Successor(IActorContext context)
    {
        Invariant.Require(_result is not null, "a successor begins from a result", _start.Key);
        return new KeyDraft(_result.BeginDraft(context, context.ClusterNow.ToUnixTimeMilliseconds()), _resultVersion);
    }

    /// <param name="bytesMax">Bounds all changes, and the replies of this step.</param>
    public KvResult<TransactionReply> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        Invariant.Require(_result is null, "a draft with a result takes no commands", _start.Key);
        if (WriteUnwritten(context) is { } refusal)
            return refusal;
        if (Large is null && commands.Count == 0 && _value is { WriteVersion: 0, Key.Generation: 0 } && _changeBytes <= bytesMax)
            return TransactionReply.Empty;
        if (Large is not null || commands.Any(static command => command.Request.Name == PieceSteps.PaceName))
            return (Large ??= new LargeDraft(context, _value, _changes)).Run(context, commands, bytesMax);
        var seeded = new CommandOperation[commands.Count];
        for (int at = 0; at < seeded.Length; at++)
            seeded[at] = Seeded(context, commands[at]);
        if (!AccessRules.Run(context, _value, seeded, bytesMax).TryGetValue(out AccessResult? done, out KvError? error))
            return error;
        _value = done.Value;
        for (int at = 0; at < done.Reply.Results.Count; at++)
        {
            if (done.Reply.Results[at].Change is null)
                continue;
            _changes.Add(seeded[at]);
            _changeBytes += seeded[at].Bytes;
        }

        return _changeBytes > bytesMax ? TransactionErrors.TooLarge(bytesMax) : done.Reply;
    }

    /// <summary>Runs one command on an ordinary key. A later step changes the object, for all such commands together.</summary>
    /// <returns>A refusal, which must abort the transaction.</returns>
    public KvError? Run(IActorContext context, CommandOperation command, long bytesMax, out CommandResult result)
    {
        Invariant.Require(_result is null, "a draft with a result takes no commands", _start.Key);
        (result, command) = (default, Seeded(context, command));
        KvError? refusal = _unwritten is { IsFull: true } ? WriteUnwritten(context) : null;
        refusal ??= (_unwritten ??= new UnwrittenCommands(_value)).Run(context, command, out result);
        if (result.Change is not null)
        {
            _changes.Add(command);
            _changeBytes += command.Bytes;
        }

        return refusal ?? (Math.Max(_changeBytes, result.Reply.Length) > bytesMax ? TransactionErrors.TooLarge(bytesMax) : null);
    }

    /// <summary>The value to store for a confirmation, a commit or a prepare. Each needs the version that was read.</summary>
    public KvResult<HeldValue> Finish(IActorContext context, HeldValue stored, TransactionOperation step)
    {
        Invariant.Require(_unwritten is null, "the step that finishes a draft writes its commands first", _start.Key);
        if (!stored.Intent.IsEmpty || stored.Version != _startVersion.Value)
            return TransactionErrors.Conflict;
        if (step.IsPinned && stored.WriteVersion != step.Version)
            return TransactionErrors.Conflict;
        if (step.Verb is not (TransactionVerb.Prepare or TransactionVerb.Commit))
            return Publish(stored);
        bool isReusable = HasChanges && stored.IsSameObjectAs(_start);
        if (Large is { HasChanges: true })
            return Large.Prepare(context, stored, step, isReusable);
        if (isReusable && step.Verb == TransactionVerb.Commit)
            return Publish(stored.Rebase(_value, _start));
        var intent = new Intent(step.Decision, _value.NowMillis, stored.Basis, _value.Condense(_changes), _value.HasGrown);
        if (RefusalOf(context, stored, intent) is { } refusal)
            return refusal;
        if (step.Verb == TransactionVerb.Commit)
            return Publish(stored.Replay(context, intent));
        (_withIntent, _result) = stored.Prepare(context, intent, isReusable ? stored.Rebase(_value, _start) : null);
        return _withIntent;
    }

    /// <summary>The value to store in place of its intent.</summary>
    public HeldValue Apply(IActorContext context, HeldValue stored, TransactionOperation step)
    {
        if (_result is not null && _withIntent is not null && stored.IsSameObjectAs(_withIntent))
            return Publish(stored.Rebase(_result, _withIntent));
        HeldValue settled = AccessRules.Settle(context, stored, step);

        // After a write without an order, the result is not the value that the successor has seen.
        return !ReferenceEquals(settled, stored) && stored.Version == _startVersion.Value ? Publish(settled) : settled;
    }

    private static CommandOperation Seeded(IActorContext context, CommandOperation command) =>
        command.IsRead || command.Overwrites ? command : command with { Seed = context.Random.NextUInt64() | 1 };

    private KvError? WriteUnwritten(IActorContext context)
    {
        (UnwrittenCommands? unwritten, _unwritten) = (_unwritten, null);
        if ((unwritten is null ? _value : unwritten.TryWrite(context)) is { } written)
        {
            _value = written;
            return null;
        }

        // Each alone may pass the limits of a write.
        KvResult<AccessResult> again = AccessRules.Run(context, _value, _changes[^unwritten!.Changes..], long.MaxValue);
        _value = again.ValueOrDefault?.Value ?? _value;
        return again.Error ?? AccessRules.RefusalOf(again.Value.Reply, unwritten.Changes);
    }

    private KvError? RefusalOf(IActorContext context, HeldValue stored, Intent intent)
    {
        if (intent.Commands.Count <= 1 || _changeBytes <= PieceSteps.UntriedBytesMax)
            return null;
        KvResult<AccessResult> run = AccessRules.Run(context, stored with { NowMillis = intent.NowMillis }, intent.Commands, long.MaxValue);
        return run.Error ?? AccessRules.RefusalOf(run.Value.Reply, intent.Commands.Count);
    }

    private HeldValue Publish(HeldValue result)
    {
        (_result, _resultVersion.Value) = (result, result.Version);
        return result;
    }
}
