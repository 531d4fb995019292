using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <param name="Parts">A command with this one key; null only takes the key.</param>
internal readonly record struct CommandStep(EntryKey Key, byte[][]? Parts, bool IsResp3 = false)
{
    /// <inheritdoc cref="PipelinedCommand.Parsed"/>
    public object? Parsed { get; init; }
}

/// <summary>The settings of one attempt of a transaction.</summary>
/// <param name="BeganAt">The cluster's time at the first attempt. The older of two transactions goes first.</param>
internal sealed record AttemptOptions(RequestOptions Options, DateTimeOffset BeganAt)
{
    /// <summary>A transaction with a larger program or result runs on its client's node, which has reserved memory for it.</summary>
    public const int ProgramBytesMax = 256 << 10;

    /// <summary>It only reads, holds no key, and fails if one changes.</summary>
    public bool IsOptimistic { get; init; }

    public bool IsRepeated { get; init; }

    /// <summary>Larger replies to one call give <see cref="KvErrorCode.ObjectTooLarge"/>.</summary>
    public long ReplyBytesMax { get; init; } = 1 << 20;

    /// <summary>The keys that it will probably use. The primary of the first one runs its <see cref="Program"/>.</summary>
    public IReadOnlyList<EntryKey> Keys { get; init; } = [];

    /// <summary>It chooses each command from the replies so far.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Copies of its values would save it no message.</summary>
    public bool IsBlind { get; init; }

    /// <summary>It may share its commit and defer its writes, so it must run again alone after a refusal.</summary>
    public bool MayShare { get; init; }

    /// <summary>What the facade of another node needs to run it; empty when it must run here.</summary>
    public ReadOnlyMemory<byte> Program { get; init; }

    /// <summary>Its program may write, and names one key. It saves a round trip, and its outcome is unknown if its primary dies.</summary>
    public bool WritesOneKey { get; init; }

    /// <summary>Its keys are registers. The result of its commit ends with their versions.</summary>
    public bool ReportsVersions { get; init; }

    /// <summary>The node's handle of a <see cref="ForwardedProgram"/>; null for a client of this node.</summary>
    public object? Origin { get; init; }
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
