using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A command of a run, with its key.</summary>
public readonly record struct RunCommand(StoreKey Key, CommandOperation Operation);

/// <summary>Commands of one client that take effect in their order. Answered by <see cref="GatewayRunResponse"/>. See ADR 98.</summary>
/// <param name="Key">The longest of the keys. All have its bucket, which is not strong.</param>
public sealed record GatewayRunRequest(EntryKey Key, RunCommand[] Commands, RequestOptions Options, Address ReplyTo) : Message, IKeyRequest
{
    public const int CommandsMax = 256;

    public StoreKey? Hashed => Commands[0].Key;
}

/// <param name="Results">
/// For the first commands, at least one; the others have had no effect. A result with neither a value nor an error leaves its command to a
/// request of its own: no primary was found, or its reply needs the caller's memory.
/// </param>
public sealed record GatewayRunResponse(KvResult<OperationResult>[] Results) : Message
{
    /// <summary>One for each result with a change; null when the request needs no context.</summary>
    public WriteReceipt?[]? Receipts { get; init; }

    /// <summary>A primary has changed, so a command had to be sent again after a later one had run.</summary>
    public bool IsReordered { get; init; }
}

/// <summary>A checked run, from the gateway to the coordinator on its loop.</summary>
/// <param name="Epoch">The epoch of the gateway's ring.</param>
public sealed record OrderedRun(GatewayRunRequest Request, Quorum Quorum, long Epoch, ContextSeal Seal) : Message;
