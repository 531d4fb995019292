using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A command of a run, with its key.</summary>
public readonly record struct RunCommand(StoreKey Key, CommandOperation Operation);

/// <summary>Commands of one client that take effect in their order. Answered by <see cref="GatewayRunResponse"/>. See ADR 98.</summary>
/// <param name="Bucket">Of all keys. It is not strong, and the caller has checked their lengths.</param>
public sealed record GatewayRunRequest(string Bucket, RunCommand[] Commands, RequestOptions Options, Address ReplyTo) : Message, IKeyRequest
{
    public const int AtomicCommandsMax = 1024;

    /// <summary>The commands only read, and see one state of all their keys. Either all get a result, or none.</summary>
    public bool IsAtomic { get; init; }

    public EntryKey Key => new(Bucket, Commands[0].Key.Name);

    public StoreKey? Hashed => Commands[0].Key;
}

/// <param name="Results">
/// For the first commands, at least one; the others have had no effect. A result with neither a value nor an error leaves its command to a
/// request of its own: no leader was found, or its reply needs the caller's memory.
/// </param>
public sealed record GatewayRunResponse(KvResult<OperationResult>[] Results) : Message
{
    /// <summary>One for each result with a change; null when the request needs no context.</summary>
    public WriteReceipt?[]? Receipts { get; init; }

    /// <summary>The size for which the leader has refused the last of these commands, a read; else 0.</summary>
    public long LastObjectBytes { get; init; }
}

/// <summary>A checked run, from the gateway to the coordinator on its loop.</summary>
public sealed record OrderedRun(GatewayRunRequest Request, RunPlan Plan) : Message;

/// <summary>What a gateway has resolved for a bucket and its options. The runs that follow share it while the ring stays.</summary>
public sealed record RunPlan(string Bucket, RequestOptions Options, RingSnapshot Ring, Quorum Quorum, ContextSeal Seal)
{
    public bool Fits(GatewayRunRequest run, RingSnapshot ring) => ring == Ring && run.Bucket == Bucket && run.Options == Options;
}
