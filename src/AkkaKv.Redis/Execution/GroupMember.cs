using AkkaKv.Api;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Execution;

/// <summary>An attempt of one client's transaction that may share its commit with others.</summary>
/// <param name="Keys">Those that it will probably use.</param>
/// <param name="Run">Runs its commands, without a commit.</param>
internal sealed record GroupMember(HashSet<EntryKey> Keys, AttemptOptions Options, bool IsScript, Func<KeyTransaction, ValueTask> Run)
{
    /// <summary>Appends its effects, such as PUBLISH, to those of the members that have committed before it.</summary>
    public required Func<Task, Task> AppendEffects { get; init; }

    /// <summary>Gets null after the commit, and else the error of the attempt.</summary>
    public TaskCompletionSource<Exception?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
