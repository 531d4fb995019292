using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Operations;

/// <summary>A change of one key that its leader runs in turn.</summary>
public abstract record OrderedOperation
{
    /// <summary>The client's bytes in it.</summary>
    public virtual long Bytes => 0;

    /// <summary>Its effect and its result do not depend on the key's value.</summary>
    public virtual bool Overwrites => false;

    /// <summary>False for a read and for a delete, which therefore never wait for evictions.</summary>
    public abstract bool MayAddData { get; }
}

/// <summary>What a <see cref="WriteOperation"/> requires of the key. The numbers travel between nodes.</summary>
public enum WriteRequirement : byte
{
    /// <summary>The key must still include what the context covers.</summary>
    None = 0,

    /// <summary>No write has followed the read of the context.</summary>
    Unchanged = 1,

    /// <summary>As <see cref="None"/>, and the write removes only what the context covers.</summary>
    Read = 2,
}

/// <summary>A put, an update or a delete.</summary>
public sealed record WriteOperation(ValueContent Content, VersionVector Context, WriteRequirement Requires) : OrderedOperation
{
    public override long Bytes => Content.Payload.Length;

    public override bool Overwrites => Requires == WriteRequirement.None && !ContentTypes.IsStructured(Content.ContentType);

    public override bool MayAddData => !Content.IsTombstone;
}

/// <summary>A command of Redis or memcached with one key.</summary>
public sealed record CommandOperation : OrderedOperation
{
    /// <summary>A leader sends no larger reply to a read, because the reader's node has reserved no memory for it.</summary>
    public const int ReadBytesMax = 64 << 10;

    /// <param name="Parts">Its name and its arguments.</param>
    /// <param name="parsed">The <see cref="Request"/> of the parts, if the caller has it.</param>
    public CommandOperation(byte[][] Parts, bool IsResp3, object? parsed = null)
    {
        KeyCommand? named = parsed is not Request request ? KeyCommand.Find(Parts[0])
            : KeyCommand.ByName.TryGetValue(request.Name, out KeyCommand? known) ? known : null;
        Request = parsed as Request ?? (named is null ? new(Parts) : new(Parts) { Name = named.Name });
        (Command, this.IsResp3) = (named?.Fits(Request) is true ? named : null, IsResp3);
    }

    public byte[][] Parts => Request.Parts;

    public bool IsResp3 { get; }

    public override long Bytes => Request.Bytes;

    /// <summary>It never changes its key.</summary>
    public bool IsRead => Command is { Writes: false };

    public override bool Overwrites => Command?.Overwrites(Request) ?? IsEviction;

    public override bool MayAddData => Command is { Writes: true } && !Deletes;

    /// <summary>True for a delete without a condition.</summary>
    public bool Deletes => Command is not null && Merging.Deletes(Request);

    /// <inheritdoc cref="ExpiryCommands.ChangeOf"/>
    internal ExpiryChange ExpiryChange => ExpiryCommands.ChangeOf(Request);

    /// <summary>Fixes its random choices, so that an intent can repeat them; 0 for any.</summary>
    internal ulong Seed { get; init; }

    internal Request Request { get; }

    /// <summary>Null for a command of another release.</summary>
    internal KeyCommand? Command { get; }

    /// <summary>A script never waits for a held key, because a timeout would leave its outcome unknown. It is refused instead.</summary>
    internal bool IsScript => Command is { IsInternal: true, Name: ScriptStep.Name };

    /// <summary>Unless its request needs no context, its result has the key's committed <see cref="OperationResult.Seen"/>.</summary>
    internal bool IsBarrier => Request.Name == "exists";

    /// <summary>Refuses a read that would return a large string. Loading that now would be wasted, and no budget would bound it.</summary>
    /// <remarks>The reader asks again when it has memory for the value.</remarks>
    internal KvError? RefusalForSizeIn(IStoreReader store, StoreKey key) =>
        Request.Name is "get" or "item.fetch" or "item.peek" && store.ObjectBytesOf(key) is > ReadBytesMax and var bytes
            ? RequestErrors.ObjectTooLarge(bytes, ReadBytesMax)
            : null;

    /// <summary>The result, or the refusal of a read whose reply passes <see cref="ReadBytesMax"/>.</summary>
    internal KvResult<OperationResult> Bounded(OperationResult result) =>
        IsRead && (result.Reply.Length > ReadBytesMax || RedisException.IsAboutSize(new Reply(result.Reply)))
            ? RequestErrors.ObjectTooLarge(Math.Max(result.Reply.Length, ReadBytesMax + 1), ReadBytesMax)
            : result;

    /// <summary>Removes what its key keeps of removed values. Its reply is empty if there was nothing.</summary>
    internal bool IsCleanup => Command is null && Request.Name == "kv.cleanup";

    /// <inheritdoc cref="IsCleanup"/>
    internal static CommandOperation CleanupOf(ReadOnlyMemory<byte> name) =>
        new(["kv.cleanup"u8.ToArray(), name.ToArray()], IsResp3: false);

    /// <summary>Deletes what its key stores, also an expired value. It leaves a tombstone as it is.</summary>
    internal bool IsEviction => Command is null && Request.Name == "kv.evict";

    /// <summary>No client sends it, and it shares its write with no command.</summary>
    internal bool IsMaintenance => IsCleanup || IsEviction;

    /// <inheritdoc cref="IsEviction"/>
    internal static CommandOperation EvictionOf(ReadOnlyMemory<byte> name) => new(["kv.evict"u8.ToArray(), name.ToArray()], IsResp3: false);

    /// <summary>The cheapest read that waits for the key's earlier writes, and for its intent.</summary>
    internal static CommandOperation BarrierOf(ReadOnlyMemory<byte> name) => new(["exists"u8.ToArray(), name.ToArray()], IsResp3: false);
}

/// <summary>The result of an operation that has run.</summary>
/// <param name="Reply">A command's reply, or the results of an update.</param>
public sealed record OperationResult(ReadOnlyMemory<byte> Reply)
{
    public static OperationResult Nothing { get; } = new(Reply: default);

    /// <summary>The result of a cleanup that has removed something. No reader sees a change.</summary>
    internal static OperationResult Cleaned { get; } = new("+OK\r\n"u8.ToArray());

    /// <summary>The usual result of SET, for a client that needs no context.</summary>
    public static OperationResult Stored { get; } = new("+OK\r\n"u8.ToArray()) { Change = KeyEventKind.Put, Siblings = 1 };

    /// <summary>The kind of its write; null when it has changed nothing.</summary>
    public KeyEventKind? Change { get; init; }

    /// <summary>The key's version vector after its write.</summary>
    public VersionVector Seen { get; init; } = VersionVector.Empty;

    /// <summary>The key's values after its write.</summary>
    public int Siblings { get; init; }

    /// <summary>The concurrent values that a command has replaced without using them.</summary>
    public int SiblingsReplaced { get; init; }

    public bool IsStructured { get; init; }

    /// <summary>For a step of a hold: clients were blocked on its key when that was taken.</summary>
    internal bool HasBlockedClients { get; init; }

    /// <summary>For the first step of a hold: that has waited for another transaction.</summary>
    internal bool HasWaited { get; init; }

    internal bool IsErrorReply => new Reply(Reply) is { Bytes.IsEmpty: false, IsError: true };

    /// <summary>For a write of strong keys in a transaction: their version. Else 0.</summary>
    public long Version { get; init; }
}
