using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>A <see cref="KeyCommand"/> with one key, as a part of a transaction.</summary>
internal readonly record struct KeyStep(EntryKey Key, Request Request, RespVersion Resp = default);

/// <summary>One attempt of a transaction. Its commands see each other's changes; other clients see them after the commit.</summary>
/// <remarks>
/// The error of a command is its reply. A <see cref="RedisException"/> ends the attempt; with the refusal
/// <see cref="KvErrorCode.PreconditionFailed"/> another attempt may succeed.
/// </remarks>
internal abstract class KeyTransaction : IDisposable
{
    /// <summary>The time at which it began, in Unix milliseconds.</summary>
    public required long Now { get; init; }

    /// <summary>They run after the commit, in their order.</summary>
    public List<Func<ValueTask<Reply>>> Effects { get; } = [];

    /// <summary>The messages among the effects, for the client's node; null when the client is this node's.</summary>
    public List<Request>? Messages { get; init; }

    /// <summary>The reply of its body, once that has run.</summary>
    public Reply Result { get; set; }

    /// <summary>The error that has ended the attempt, also if its caller has caught it.</summary>
    public RedisException? Failure { get; private set; }

    /// <summary>The keys of its commands so far.</summary>
    public abstract IEnumerable<EntryKey> Keys { get; }

    /// <summary>Its way to collections of any size; null where they must be read and written whole.</summary>
    public virtual LargeCollections? Large => null;

    /// <summary>Runs commands: those of one key in their order, and those of different keys concurrently.</summary>
    public abstract ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps);

    /// <summary>Takes writes whose replies are not needed, to send them later. If one then fails, so does the attempt.</summary>
    /// <returns>False when the caller must run them.</returns>
    public virtual bool TryDefer(IReadOnlyList<KeyStep> steps) => false;

    /// <summary>Runs its last commands, which it may commit at once.</summary>
    public virtual ValueTask<Reply[]> RunLastAsync(IReadOnlyList<KeyStep> steps) => RunAsync(steps);

    /// <summary>For each key a text that changes with each write, and when the value expires.</summary>
    public abstract ValueTask<string[]> VersionsAsync(IReadOnlyList<EntryKey> keys, bool isLast);

    /// <summary>Brings whole values to this node. A change of these states has no effect.</summary>
    public abstract ValueTask<KeyState[]> ReadAsync(IReadOnlyList<EntryKey> keys);

    /// <summary>As <see cref="ReadAsync(IReadOnlyList{EntryKey})"/>, but a large set may lack members that a small one lacks.</summary>
    /// <param name="deciding">The small one is among so many of the first keys.</param>
    /// <returns>Null when the values are left to <see cref="Large"/>.</returns>
    public virtual async ValueTask<KeyState[]?> ReadSmallAsync(IReadOnlyList<EntryKey> keys, int deciding) => await ReadAsync(keys);

    public abstract ValueTask CommitAsync();

    /// <summary>Aborts it, unless it has committed.</summary>
    public abstract void Dispose();

    public async ValueTask<Reply> RunAsync(EntryKey key, Request request, RespVersion resp = default) =>
        (await RunAsync([new KeyStep(key, request, resp)]))[0];

    public async ValueTask<KeyState> ReadAsync(EntryKey key) => (await ReadAsync([key]))[0];

    /// <summary>Ends the attempt, and returns the error to throw.</summary>
    public RedisException Fail(RedisException error) => Failure ??= error;

    /// <summary>Ends the attempt if one of the parts of a command has failed.</summary>
    public Reply[] RequireAll(Reply[] replies) => Array.FindIndex(replies, static reply => reply.IsError) is >= 0 and var index
        ? throw Fail(RedisException.Of(replies[index]))
        : replies;

    /// <summary>The command that gives a key this value, or deletes it.</summary>
    public static Request WriteOf(EntryKey key, StoredValue? value) =>
        value is null ? Request.Of("del", key.Name.ToArray()) : GenericCommands.StoreRequest(key.Name.ToArray(), value, replaces: true);
}
