using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>What an access must know of the other owners. Of a register, only the latest proposer reads its own copy.</summary>
internal enum AccessMode
{
    /// <summary>It reads the primary's own copy, and a later access confirms that.</summary>
    OwnCopy,

    /// <summary>Like a command: it runs again if an owner has a write that the primary has missed.</summary>
    Repeatable,

    /// <summary>It reads a majority first, so it finds every write that may have committed.</summary>
    ReadFirst,
}

/// <param name="Value">The same instance as before when nothing has changed.</param>
internal sealed record AccessResult(HeldValue Value, TransactionReply Reply);

/// <summary>A read or a change of a key for its <see cref="KeyGate"/>. It takes its turn, and never leaves the node.</summary>
internal abstract record KeyAccess(AccessMode Mode) : OrderedOperation
{
    /// <summary>Another access is submitted at once, and can share its write.</summary>
    public bool IsFollowed { get; init; }

    /// <summary>The value that the key probably has, which saves reading and decoding it; null for none.</summary>
    public virtual HeldValue? Expected => null;

    /// <summary>It is a small write, and its coordinator can find out its outcome if that stays unknown.</summary>
    public virtual bool MayJoinBatch => false;

    /// <summary>May run more than once.</summary>
    public abstract KvResult<AccessResult> Run(IActorContext context, HeldValue stored);

    /// <param name="result">Null when the node is the primary no longer, and nothing has changed.</param>
    public abstract void End(IActorContext context, KvResult<OperationResult>? result);
}

/// <summary>Brings the value of a key to its gate.</summary>
/// <param name="Ended">Gets the value too, unless the read has failed.</param>
internal sealed record ReadAccess(AccessMode Mode, Action<IActorContext, KvResult<OperationResult>?, HeldValue?> Ended) : KeyAccess(Mode)
{
    private HeldValue? _found;

    internal override bool IsReadingStep => true;

    public override KvResult<AccessResult> Run(IActorContext context, HeldValue stored) => AccessRules.Unchanged(_found = stored);

    public override void End(IActorContext context, KvResult<OperationResult>? result) =>
        Ended(context, result, result is { IsSuccess: true } ? _found : null);
}

/// <summary>A request at the primary of an ordinary key, or at the proposer of a register.</summary>
internal abstract class KeyRequest
{
    public abstract StoreKey Key { get; }

    /// <summary>Null for a request outside of a transaction.</summary>
    public abstract TransactionOperation? Step { get; }

    /// <summary>The end of its wait for the key, on the monotonic clock.</summary>
    public abstract TimeSpan Deadline { get; }

    public abstract bool Writes { get; }

    /// <summary>False when it may overtake a hold.</summary>
    public virtual bool KeepsOrder => true;

    /// <summary>The third node on the way to its sender.</summary>
    public virtual NodeId? Via => null;

    /// <summary>The value for <see cref="AccessMode.OwnCopy"/>, if that takes no wait; else null.</summary>
    public virtual HeldValue? PeekOwnCopy(IActorContext context) => null;

    /// <summary>Lets it run.</summary>
    public abstract void Submit(IActorContext context);

    /// <summary>Lets an access run in its place.</summary>
    /// <param name="timeout">Null for the time that the request has left.</param>
    public abstract void Submit(IActorContext context, KeyAccess access, TimeSpan? timeout = null);

    /// <param name="result">Null sends it to the next primary.</param>
    public abstract void Answer(IActorContext context, KvResult<OperationResult>? result);

    /// <summary>Ends a wait that has taken too long.</summary>
    public abstract void TimeOut(IActorContext context);

    public void Fail(IActorContext context, KvError error) => Answer(context, (KvResult<OperationResult>)error);

    public virtual void Reply(IActorContext context, KvResult<TransactionReply> reply) =>
        Answer(context, reply.Error ?? (KvResult<OperationResult>)new OperationResult(TransactionCodec.Encode(reply.Value)));
}
