using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <param name="Parts">A command with this one key; null only takes the key.</param>
internal readonly record struct CommandStep(EntryKey Key, byte[][]? Parts, bool IsResp3 = false)
{
    /// <inheritdoc cref="PipelinedCommand.Parsed"/>
    public object? Parsed { get; init; }
}

/// <summary>A protocol's part of a transaction: it runs the attempts that the core decides.</summary>
internal interface ITransactionBody
{
    /// <returns>Null once the transaction has its result. An exception also ends the transaction.</returns>
    ValueTask<FailedAttempt?> AttemptAsync(AttemptOptions options);
}

/// <summary>One attempt of a transaction. It takes one call at a time; disposing it aborts it.</summary>
/// <remarks>Each error ends it. After <see cref="KvErrorCode.PreconditionFailed"/> another attempt may succeed.</remarks>
internal interface ICommandTransaction : IDisposable
{
    /// <summary>It has the commands of an earlier transaction that shares its commit.</summary>
    bool IsShared { get; }

    /// <summary>It is repeated and shares no commit, so its keys may get large drafts.</summary>
    bool IsAlone { get; }

    /// <summary>Waits for its turn. It is the first call of an attempt that may share its commit.</summary>
    /// <returns>With a result, another node has run its program, and the attempt is over.</returns>
    ValueTask<(ReadOnlyMemory<byte>? Result, KvError? Error)> BeginAsync();

    /// <summary>Takes writes whose replies are not needed. If one fails later, so does the attempt.</summary>
    /// <returns>False when the caller must run them.</returns>
    bool TryDefer(IReadOnlyList<CommandStep> steps);

    /// <summary>Begins the client's next transaction within this commit, if there is room.</summary>
    bool TryBeginPart();

    /// <returns>One reply for each step.</returns>
    ValueTask<KvResult<ReadOnlyMemory<byte>[]>> RunAsync(IReadOnlyList<CommandStep> steps);

    /// <summary>Runs and commits all steps of a transaction on one key, in one round.</summary>
    ValueTask<KvResult<ReadOnlyMemory<byte>[]>> ExecuteAsync(IReadOnlyList<CommandStep> steps);

    /// <param name="last">Writes, as for <see cref="TryDefer"/>. With them it may be the only call, and another node may run it.</param>
    /// <param name="result">That of a forwarded program, in case this node dies after the commit.</param>
    /// <param name="hasEffects">Such a program must not run twice, even if it writes nothing.</param>
    /// <returns>As <see cref="BeginAsync"/>.</returns>
    ValueTask<(ReadOnlyMemory<byte>? Result, KvError? Error)> CommitAsync(
        IReadOnlyList<CommandStep> last, ReadOnlyMemory<byte> result, bool hasEffects);

    /// <summary>Takes a place among the blocked clients of some keys.</summary>
    /// <param name="waited">The earlier waits of the client, which decide that place.</param>
    ValueTask<KvError?> BlockAsync(IReadOnlyList<CommandStep> steps, TimeSpan waited, CancellationToken cancellation);

    /// <summary>Waits until one of these steps would have a reply that is not null, and holds its key.</summary>
    /// <returns>The position of that step; null after an error.</returns>
    ValueTask<int?> AwaitAsync(CancellationToken cancellation);
}
