using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>The reply of a command as its client gets it.</summary>
/// <param name="Bytes">In the client's protocol.</param>
/// <param name="SiblingsReplaced">The concurrent values that the command has replaced without using them.</param>
internal sealed record CommandReply(ReadOnlyMemory<byte> Bytes, int SiblingsReplaced);

/// <summary>Runs commands of Redis and memcached at the primary of their key.</summary>
internal interface ICommandStore
{
    /// <summary>False when commands that do not merge run without a majority too, at the risk of their results.</summary>
    bool NeedsMajority { get; }

    /// <summary>False for quorums that allow no order, and until all members are upgraded.</summary>
    bool Orders(string bucket, RequestOptions options);

    /// <summary>Runs a command with one key. Without a majority, the error is <see cref="KvErrorCode.NotEnoughReplicas"/>.</summary>
    ValueTask<KvResult<CommandReply>> RunAsync(EntryKey key, byte[][] command, bool isResp3, RequestOptions options);

    /// <summary>Lets the key's other ordered writes wait for those with <see cref="RequestOptions.Hold"/>.</summary>
    ValueTask<KvError?> HoldAsync(EntryKey key, bool holdsOthers, RequestOptions options);

    /// <summary>Ends a hold. If that fails, it ends after two request timeouts.</summary>
    ValueTask ReleaseAsync(EntryKey key, RequestOptions options);
}

/// <summary>The peers of a node in this process. The node's public type would make its users reference this assembly.</summary>
internal interface ICommandHost
{
    ICommandStore Commands { get; }
}
