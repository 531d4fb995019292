using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Operations;

/// <summary>Runs commands on one key in memory. They share one decoding of its value and one write.</summary>
/// <param name="found">The key's values; null when the first command overwrites them unread.</param>
internal sealed class CommandRun(IReadOnlyList<Sibling>? found, long nowMillis, int valueBytesMax, RandomSource random)
{
    /// <summary>The bytes of values that the commands of one write go through. It bounds their time and their replies.</summary>
    public const int WorkBytesMax = 1 << 20;

    // A command may add two operations to the update. A longer one would be written as a whole value, which does not merge.
    private const int StructuredCommandsMax = 63;

    private readonly List<(Reply Reply, bool HasChanged)> _replies = new(capacity: 1);
    private readonly KeyState _reusedState = new(read: null, nowMillis, valueBytesMax) { HasLargeStructures = true, Draw = random.Draw };
    private IReadOnlyList<Sibling>? _found = found;
    private long _nowMillis = nowMillis;
    private KeyState? _state;
    private long _handledBytes;
    private ScriptedKey? _scripted;

    // The commands that have changed the value, and a bound of what they add. Both include those of the earlier change.
    private (int Commands, long AddedBytes) _changes;

    // The commands of scripts so far; null before the first script.
    private int? _scriptCalls;

    // That of the latest command with a seed. Few commands draw, so its source is made on demand.
    private (ulong Seed, RandomSource? Source) _seeded;

    /// <summary>No leader runs the commands, so their write may be concurrent with others.</summary>
    public bool IsUnordered { get; init; }

    /// <summary>An owner is unreachable, and may take writes without the leader.</summary>
    public bool MissesOwner { get; set; }

    /// <summary>A command that only reads gives up at a reply of this size; null for the limit of all replies.</summary>
    public long? ReadBytesMax { get; set; }

    /// <summary>For a value that a command changes and leaves without an expiry, in Unix milliseconds; 0 for none.</summary>
    public long DefaultExpiryMillis { get; set; }

    /// <summary>Null declines all scripts.</summary>
    public KeyScriptRunner? Scripts { get; set; }

    public WorkLimits Work { get => _reusedState.Work; set => _reusedState.Work = value; }

    /// <summary>After the commands; null for none.</summary>
    public StoredValue? Value => _state?.Value;

    public int Count => _replies.Count;

    public ReadOnlyMemory<byte> LastReply => _replies[^1].Reply.Bytes;

    /// <summary>Null when the last command has changed nothing.</summary>
    public KeyEventKind? LastChange =>
        _replies[^1].HasChanged ? KindOf(Value is null, Value is { IsStructured: true } ? ContentTypes.Update : null) : null;

    public long WorkBytes => _handledBytes + (_state?.Read?.Collection?.ReadBytes ?? 0);

    /// <summary>The change that the commands continue; null when they have begun with a stored value.</summary>
    public OpenChange? Earlier { get; private set; }

    /// <summary>By its own commands.</summary>
    public bool IsChanged => _state is { IsChanged: true } && (Earlier is null || !ReferenceEquals(Earlier.Value, _state.Value));

    /// <summary>The first error of a command that Redis would have run; null for none. It aborts a transaction.</summary>
    public KvError? Refusal { get; private set; }

    /// <summary>False once a command has run whose result a concurrent write could undo.</summary>
    public bool Merges { get; private set; } = true;

    // If an overwrite was refused, later commands need the stored value. After one script, the next command is probably another.
    public bool TakesMore => (_found is not null || IsChanged) && WorkBytes < WorkBytesMax
        && (CommandsLeft >= (_scriptCalls is null ? 1 : ScriptedKey.CallsMax) || _state?.Value is not { IsStructured: true });

    private int CommandsLeft => StructuredCommandsMax - Count - _scriptCalls.GetValueOrDefault() - (Earlier?.Commands ?? 0);

    private Func<int, int> Draws => field ??= Draw;

    /// <summary>Begins again, with another key.</summary>
    public void Restart(IReadOnlyList<Sibling>? values, long atMillis)
    {
        (_found, _nowMillis, _state, _handledBytes, Merges, Refusal) = (values, atMillis, null, 0, true, null);
        (_scriptCalls, Earlier, _changes) = (null, null, default);
        _replies.Clear();
    }

    /// <summary>Follows <see cref="Restart"/>, in the place of reading a value.</summary>
    public void Continue(OpenChange earlier)
    {
        (_found, Earlier, _changes) = (earlier.Found, earlier, (earlier.Commands, earlier.AddedBytes));
        _state = Begin(earlier.Read);
        _state.Undo(earlier.Value, wasChanged: true);
    }

    /// <summary>The changes so far, for a later run; null when no further command may join them.</summary>
    /// <param name="read">The object from which the value was read.</param>
    public OpenChange? Suspend(SiblingSet read) =>
        _state is { Read: { IsStructured: true } before, Value: { } after } && _found is { Count: 1 } && _scriptCalls is null && TakesMore
            ? new OpenChange(read, _found, before, after, _changes.Commands, _changes.AddedBytes)
            : null;

    public void Run(CommandOperation operation)
    {
        try
        {
            KeyCommand command = operation.Command ?? throw RedisException.OtherRelease;
            if (command.Writes && operation.Parts.Length > Work.PartsMax)
                throw RedisException.TooManyArguments(Work.PartsMax);
            KeyState state = _state ??= Begin(_found is null ? null : StoredValue.Of(_found));
            (StoredValue? before, bool wasChanged) = (state.Value, state.IsChanged);
            Merges &= !IsUnordered || Merging.Allows(operation.Request, before);
            _seeded = operation.Seed == 0 ? _seeded : (operation.Seed, null);
            (state.Resp, state.ReadBytesMax) = (new RespVersion(operation.IsResp3), command.Writes ? null : ReadBytesMax);

            // A copy would not know the bucket's default lifetime, nor that a write without a visible change must be stored.
            bool refusesCopy =
                (DefaultExpiryMillis != 0 || !state.IsOrdered || state.HasRemains) && TransactionSteps.AsksForCopy(operation.Request);
            Reply reply = refusesCopy ? state.Resp.Null
                : operation.IsScript ? RunScript(operation.Request)
                : command.ApplyOrRefuse(state, operation.Request);
            if (DefaultExpiryMillis != 0 && state.Value is { ExpiresAt: null } lasting && !ReferenceEquals(before, lasting)
                && operation.Request.Name is not ("persist" or "getex"))
                state.Set(lasting with { ExpiresAt = DefaultExpiryMillis });
            _replies.Add((reply, state.IsChanged != wasChanged || !ReferenceEquals(before, state.Value)));
            if (_replies[^1].HasChanged && state.Value is { IsStructured: true })
                _changes = (_changes.Commands + 1, _changes.AddedBytes + OpenChange.AddedBytesOf(operation.Request));
            _handledBytes += reply.Bytes.Length + (state.Value is { Collection: null } plain && !ReadsFewBytes(operation, plain)
                ? EditedString.WorkBytesOf(plain.Bytes)
                : operation.Bytes);
        }
        catch (RedisException error)
        {
            _replies.Add((error.Reply, false));
            Refusal ??= error.EndsTransaction ? error.AsAbort() : null;
        }
    }

    /// <summary>The write of all changes; null for a delete.</summary>
    /// <param name="wasWritten">The key has a version.</param>
    public PutRequest? ToPut(bool wasWritten) => ToWrite(wasWritten, isTyped: false) switch
    {
        ({ } update, { } changes) => update with { Value = UpdateWriter.JsonOf(changes) },
        var (whole, _) => whole,
    };

    /// <summary>As <see cref="ToPut"/>, for a write at the data: an update has its changes instead of JSON.</summary>
    public (PutRequest? Put, IReadOnlyList<Change>? Changes) ToWrite(bool wasWritten, bool isTyped = true)
    {
        if (_state!.Value is not { } value)
            return default;
        bool mayUpdate = value.IsStructured && _found?.Count == (_state.Read is null ? 0 : 1);
        IReadOnlyList<Change>? changes = value.Addition is { } piece ? [piece]
            : isTyped && value.IsStructured && Math.Max(value.Size, _state.Read?.Size ?? 0) > WorkLimits.UpdatedBytesMax
            ? value.ChangesFrom(_state.Read, wasWritten)
            : mayUpdate ? value.ChangesFrom(_state.Read, wasWritten, valueBytesMax) : null;
        return changes is not null
            ? (new PutRequest(ReadOnlyMemory<byte>.Empty, ContentTypes.Update, Context: null, value.ExpiryTime()), changes)
            : (value.ToPut(), null);
    }

    /// <param name="written">The result of the shared write.</param>
    public OperationResult ResultOf(int index, OperationResult written)
    {
        (OperationResult shared, Reply reply) = (_replies[index].HasChanged ? written : OperationResult.Nothing, _replies[index].Reply);
        int replaced = index == 0 && IsChanged && _found is { Count: > 1 } ? _found.Count - 1 : 0;
        return shared.SiblingsReplaced == replaced && shared.Reply.Span.SequenceEqual(reply.Bytes.Span)
            ? shared
            : shared with { Reply = reply.Bytes, SiblingsReplaced = replaced };
    }

    /// <summary>Runs one read on a plain value.</summary>
    /// <param name="expiresAt">Unix milliseconds; 0 for never.</param>
    public OperationResult Read(CommandOperation read, ReadOnlyMemory<byte> payload, long expiresAt, long atMillis)
    {
        _reusedState.Restart(payload, expiresAt == 0 ? null : expiresAt, atMillis);
        _reusedState.Resp = new RespVersion(read.IsResp3);
        return new(read.Command!.Apply(_reusedState, read.Request).Bytes);
    }

    public static KeyEventKind KindOf(bool isDelete, string? contentType) =>
        isDelete ? KeyEventKind.Delete : contentType == ContentTypes.Update ? KeyEventKind.Update : KeyEventKind.Put;

    // A read of an edited string goes through its edits.
    private static bool ReadsFewBytes(CommandOperation operation, StoredValue plain) =>
        EditedString.Of(plain.Bytes) is null && StringCommands.ReadsFewBytes(operation.Request);

    // A default lifetime applies after each command of a script, which only a transaction does.
    // The second run of a write takes all its commands, so the budget of time must hold here too.
    private Reply RunScript(Request step)
    {
        if (Scripts is null || DefaultExpiryMillis != 0 || (_scriptCalls is not null && _handledBytes >= WorkBytesMax))
            return ScriptStep.Declined;
        _scripted ??= new ScriptedKey(_reusedState);
        Reply reply = _scripted.Run(Scripts, step, Value is { IsStructured: true } ? CommandsLeft : ScriptedKey.CallsMax);
        _scriptCalls = _scriptCalls.GetValueOrDefault() + _scripted.Calls;

        // So the scripts of one write together keep the event loop about as long as one may.
        _handledBytes += (long)(Math.Min(1, _scripted.TimeShare) * WorkBytesMax);
        return reply;
    }

    private KeyState Begin(StoredValue? value)
    {
        _reusedState.Restart(value, _nowMillis);
        _reusedState.HasRemains = value is null && _found is { Count: > 0 };
        (_reusedState.IsOrdered, _reusedState.Draw, _seeded) = (!IsUnordered && !MissesOwner, Draws, default);
        return _reusedState;
    }

    private int Draw(int count) => (_seeded.Seed == 0 ? random : _seeded.Source ??= new RandomSource(_seeded.Seed)).Next(count);
}
