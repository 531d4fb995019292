using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <param name="Parts">A command with this one key; null only takes the key.</param>
internal readonly record struct CommandStep(EntryKey Key, byte[][]? Parts, bool IsResp3 = false);

/// <summary>The settings of one attempt of a transaction.</summary>
/// <param name="BeganAt">The cluster's time at the first attempt. The older of two transactions goes first.</param>
internal sealed record AttemptOptions(RequestOptions Options, DateTimeOffset BeganAt)
{
    /// <summary>It only reads, holds no key, and fails if one changes.</summary>
    public bool IsOptimistic { get; init; }

    public bool IsRepeated { get; init; }

    /// <summary>Larger replies to one call give <see cref="KvErrorCode.ObjectTooLarge"/>.</summary>
    public long ReplyBytesMax { get; init; } = 1 << 20;
}

/// <summary>One attempt of a transaction at the primaries of its keys. It takes one call at a time; disposing it aborts it.</summary>
/// <remarks>Each error ends it. After <see cref="KvErrorCode.PreconditionFailed"/> another attempt may succeed.</remarks>
internal interface ICommandTransaction : IDisposable
{
    /// <summary>Blocked clients or watchers may wait for its changes. It is known for the keys that it holds.</summary>
    bool IsObserved { get; }

    /// <returns>One reply for each step.</returns>
    ValueTask<KvResult<ReadOnlyMemory<byte>[]>> RunAsync(IReadOnlyList<CommandStep> steps);

    /// <summary>Runs and commits all steps of a transaction on one key, in one round.</summary>
    ValueTask<KvResult<ReadOnlyMemory<byte>[]>> ExecuteAsync(IReadOnlyList<CommandStep> steps);

    /// <param name="last">Further writes of keys that it has used.</param>
    /// <param name="used">The keys on which the client's result depends.</param>
    ValueTask<KvError?> CommitAsync(IReadOnlyList<CommandStep> last, IReadOnlyList<EntryKey> used);

    /// <summary>Takes a place among the blocked clients of some keys.</summary>
    /// <param name="waited">The earlier waits of the client, which decide that place.</param>
    ValueTask<KvError?> BlockAsync(IReadOnlyList<CommandStep> steps, TimeSpan waited, CancellationToken cancellation);

    /// <summary>Waits until one of these steps would have a reply that is not null, and holds its key.</summary>
    /// <returns>The position of that step; null after an error.</returns>
    ValueTask<int?> AwaitAsync(CancellationToken cancellation);
}
