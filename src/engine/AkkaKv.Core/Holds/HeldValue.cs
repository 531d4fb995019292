using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>An ordinary key or a register, as transactions see it. It is immutable, so a change costs nothing until it is stored.</summary>
internal abstract record HeldValue
{
    /// <summary>The bytes of values that the commands of one step may go through, on an event loop.</summary>
    protected const long WorkBytesMax = 256 << 20;

    /// <summary>The limit of values in a replay. The node that took the intent may have had more memory, and so a higher one.</summary>
    /// <remarks>A limit outside 1 to 16 MiB is a setting of all nodes. It stays, because it also bounds what XREADGROUP delivers.</remarks>
    protected static int ReplayedBytesMaxOf(int valueBytesMax) =>
        valueBytesMax is < 1 << 20 or > 16 << 20 ? valueBytesMax : 16 << 20;

    public required StoreKey Key { get; init; }

    /// <summary>The primary's wall clock when it read the value. All commands run at this time.</summary>
    public required long NowMillis { get; init; }

    /// <summary>Equal versions have equal values.</summary>
    public abstract ulong Version { get; }

    /// <summary>Like the version, but it also differs when the key has returned to an earlier value.</summary>
    public virtual ulong History => Version;

    /// <summary>An encoded <see cref="Holds.Intent"/> or <see cref="DecisionRecord"/>; empty for none.</summary>
    public abstract ReadOnlyMemory<byte> Intent { get; }

    /// <summary>What a later <see cref="Replay"/> must know of this value.</summary>
    public abstract ReadOnlyMemory<byte> Basis { get; }

    /// <summary>The version that strong keys get from a write now; 0 for an ordinary key.</summary>
    public virtual ulong WriteVersion => 0;

    /// <summary>Commands have added to it.</summary>
    public abstract bool HasGrown { get; }

    /// <summary>Its next write begins with a read of a majority.</summary>
    public virtual bool NeedsRead => false;

    /// <summary>This value as the start of a transaction's commands, which run at the given time.</summary>
    public virtual HeldValue BeginDraft(IActorContext context, long nowMillis) => this;

    /// <summary>True when a value that was computed from the other one may be stored in place of this one.</summary>
    public virtual bool IsSameObjectAs(HeldValue other) => false;

    /// <summary>The result of commands on a start that is the same object as this one, as if they had run on this one.</summary>
    public virtual HeldValue Rebase(HeldValue result, HeldValue start) => result;

    /// <summary>This value with an intent, and the value that will replace it if that can be known now.</summary>
    /// <param name="result">That of the intent's commands, if they have run in a draft of this object.</param>
    public virtual (HeldValue WithIntent, HeldValue? Result) Prepare(IActorContext context, Intent intent, HeldValue? result) =>
        (WithIntent(context, intent.Encode()), null);

    /// <param name="results">Gets one for each command that has run. Those past <see cref="WorkBytesMax"/> do not; the first does.</param>
    public abstract KvResult<HeldValue> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, List<CommandResult> results);

    /// <summary>Decodes an ordinary key for commands that arrive one at a time.</summary>
    public virtual CommandRun BeginCommands(IActorContext context, CommandOperation first) =>
        throw new InvariantException("the commands of a register arrive in steps");

    /// <summary>The value after such commands; null when their write is refused.</summary>
    public virtual HeldValue? TryWrite(IActorContext context, CommandRun run) => null;

    public abstract HeldValue WithIntent(IActorContext context, ReadOnlyMemory<byte> intent);

    /// <summary>What recovery stores so that a missing intent never appears. An ordinary key needs only the end of its hold.</summary>
    public virtual HeldValue Fenced() => this;

    /// <summary>The value after commands that have run before. They may have committed, so their work has no limit.</summary>
    public abstract HeldValue Replay(IActorContext context, Intent intent);

    /// <summary>This value as the object of a <see cref="LargeDraft"/>.</summary>
    public abstract SiblingSet ToDraft();

    /// <summary>The same value with the entries of <see cref="ToDraft"/> in another tree.</summary>
    public abstract HeldValue WithEntries(EntryTree entries);

    /// <summary>The value after a committed intent with a draft.</summary>
    public abstract HeldValue Adopt(SiblingSet draft, Intent intent);

    /// <summary>The commands for an intent, given those that have led to this value.</summary>
    public virtual IReadOnlyList<CommandOperation> Condense(IReadOnlyList<CommandOperation> commands) => commands;
}
