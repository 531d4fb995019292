using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>A <see cref="KeyCommand"/> with one key, as a part of a transaction.</summary>
internal readonly record struct KeyStep(EntryKey Key, Request Request, RespVersion Resp = default);

/// <summary>One attempt of a transaction. Its commands see each other's changes; other clients see them after the commit.</summary>
/// <remarks>
/// The error of a command is its reply. A <see cref="RedisException"/> ends the attempt; with the refusal
/// <see cref="KvErrorCode.PreconditionFailed"/> another attempt may succeed.
/// </remarks>
internal sealed class KeyTransaction(ICommandTransaction core, AttemptOptions options, int valueBytesMax) : IDisposable
{
    // A reply ends on an event loop. More work would delay its other clients.
    private const int InlineStepsMax = 64;

    // A leader looks up the members of such a set within some milliseconds.
    private const int SmallSetBytesMax = 256 << 10;

    // Values up to this size are copied in one step.
    private const int CopiedBytesMax = 64 << 10;

    // One command may be larger.
    private const int RoundBytesMax = 1 << 20;

    private LargeKeys? _large;
    private bool _hasBegun;

    /// <summary>The time at which it began, in Unix milliseconds.</summary>
    public required long Now { get; init; }

    /// <summary>They run after the commit, in their order.</summary>
    public List<Func<ValueTask<Reply>>> Effects { get; } = [];

    /// <summary>The messages among the effects, for the client's node; null when the client is this node's.</summary>
    public List<Request>? Messages { get; } = options.Origin is null ? null : [];

    /// <summary>The reply of its body, once that has run.</summary>
    public Reply Result { get; set; }

    /// <summary>The error that has ended the attempt, also if its caller has caught it.</summary>
    public RedisException? Failure { get; private set; }

    /// <summary>Gets the key of each command.</summary>
    public required HashSet<EntryKey> Used { get; init; }

    /// <summary>Counts the replies of its rounds.</summary>
    public required RequestGate Gate { get; init; }

    public required TransactionLimits Limits { get; init; }

    /// <summary>It has a command that needs pieces, or many writes of one key. It is alone.</summary>
    public bool UsesPieces => options.UsesPieces;

    /// <summary>It has the commands of an earlier transaction. A listing could miss these, or wait behind the holds of this one.</summary>
    public bool IsShared => core.IsShared;

    /// <summary>Its way to collections of any size.</summary>
    public LargeCollections Large => new(this);

    private LargeKeys LargeKeys => _large ??= new LargeKeys(steps => RepliesOfAsync(core.RunAsync(Admit(steps))));

    /// <summary>Bounds a value that a command needs as a whole.</summary>
    private long WholeBytesMax => Math.Max(valueBytesMax + (7L << 20), KvLimits.StringBytesMaxOf(valueBytesMax));

    /// <summary>Waits for its turn, and for the declared keys of a script.</summary>
    /// <returns>The client's reply if another node has run the transaction, and else none.</returns>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<Reply> BeginAsync()
    {
        _hasBegun = true;
        (ReadOnlyMemory<byte>? result, KvError? error) = await core.BeginAsync();
        return error is null ? new Reply(result.GetValueOrDefault()) : throw RedisException.Of(error);
    }

    /// <inheritdoc cref="ICommandTransaction.TryBeginPart"/>
    public bool TryBeginPart() => core.TryBeginPart();

    /// <summary>Lets later steps change a key by any amount.</summary>
    /// <exception cref="RedisException">The transaction must run again, alone.</exception>
    public void BeginLarge(EntryKey key)
    {
        if (!core.IsAlone)
            throw Fail(RedisException.NeedsPieces);
        LargeKeys.Add(key);
    }

    /// <summary>Holds keys before their commands are known.</summary>
    public async ValueTask TakeAsync(EntryKey[] keys)
    {
        foreach (EntryKey[] round in keys.Chunk(TransactionLimits.RoundCommandsMax))
            await RepliesOfAsync(core.RunAsync(Array.ConvertAll(round, static key => new CommandStep(key, Parts: null))));
    }

    /// <summary>Keeps other transactions from changing the keys with a prefix, until this one ends. It needs a log.</summary>
    /// <param name="isOnlyStep">The transaction has no other step. Without a majority it then holds nothing, and commits nothing.</param>
    public async ValueTask HoldRangeAsync(string bucket, byte[] prefix, bool isOnlyStep)
    {
        var range = new CommandStep(EntryKey.FromText(bucket, "*"), Request.Of(TransactionSteps.RangeName, prefix).Parts);
        KvError? error = (await core.RunAsync([range])).Error;
        if (error is not null && !(isOnlyStep && error.Code == KvErrorCode.NotEnoughReplicas))
            throw Fail(RedisException.Of(error));
        _hasBegun |= error is null;
        await Task.Yield();
    }

    /// <summary>Replies that are joined from many steps count like those of one.</summary>
    /// <exception cref="RedisException">The transaction must run again, with more memory.</exception>
    public void RequireRoom(long replyBytes)
    {
        if (replyBytes > options.ReplyBytesMax)
            throw Fail(RedisException.Of(RequestErrors.ObjectTooLarge(replyBytes, options.ReplyBytesMax)));
    }

    /// <summary>A value as a key on which commands run as at its leader.</summary>
    public KeyState StateOf(StoredValue? value) => new(value, Now, valueBytesMax) { HasLargeStructures = true, Draw = Random.Shared.Next };

    /// <summary>Runs commands: those of one key in their order, and those of different keys concurrently.</summary>
    public ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps) =>
        MayNeedPieces(steps) ? Large.RunAsync(steps) : SendAsync(steps);

    /// <summary>Runs one of many steps. It leaves the event loop on which the reply ends, so other clients get their turns.</summary>
    public async ValueTask<Reply> RunPieceAsync(EntryKey key, Request step, RespVersion resp = default)
    {
        Reply[] replies = await SendAsync([new KeyStep(key, step, resp)]);
        await Task.Yield();
        return replies[0];
    }

    /// <summary>Runs commands as they are. A leader may then refuse those that need pieces.</summary>
    public ValueTask<Reply[]> SendAsync(IReadOnlyList<KeyStep> steps)
    {
        if (AbsentKeys.AreAmong(steps))
            return AbsentKeys.RunAsync(this, steps);
        _hasBegun |= steps.Count > 0;
        return steps.Count == 0 ? new([]) : FitOneRound(steps) ? SendRoundAsync(steps) : SendRoundsAsync(steps);
    }

    /// <summary>Takes writes whose replies are not needed, to send them later. If one then fails, so does the attempt.</summary>
    /// <returns>False when the caller must run them.</returns>
    public bool TryDefer(IReadOnlyList<KeyStep> steps) => FitOneRound(steps) && !AbsentKeys.AreAmong(steps) && core.TryDefer(Admit(steps));

    /// <summary>Runs its last commands, which it may commit at once.</summary>
    public async ValueTask<Reply[]> RunLastAsync(IReadOnlyList<KeyStep> steps)
    {
        if (_hasBegun || steps.Count == 0 || UsesPieces || !FitOneRound(steps) || AbsentKeys.AreAmong(steps)
            || steps.Any(step => !StrongNames.ShareObject(step.Key, steps[0].Key)))
            return await RunAsync(steps);
        return await RepliesOfAsync(core.ExecuteAsync(Admit(steps)));
    }

    /// <summary>For each key a text that changes with each write, and when the value expires.</summary>
    public async ValueTask<string[]> VersionsAsync(IReadOnlyList<EntryKey> keys, bool isLast)
    {
        KeyStep[] steps = [.. keys.Select(static key => new KeyStep(key, Request.Of(TransactionSteps.VersionName, key.Name.ToArray())))];
        return Array.ConvertAll(await (isLast ? RunLastAsync(steps) : RunAsync(steps)), static version => version.Text);
    }

    /// <summary>Brings whole values to this node. A change of these states has no effect.</summary>
    public async ValueTask<KeyState[]> ReadAsync(IReadOnlyList<EntryKey> keys)
    {
        Reply[] dumps = await RunAsync([.. keys.Select(key => new KeyStep(key, TransactionSteps.DumpRequest(key.Name, WholeBytesMax)))]);
        if (Array.Exists(dumps, static dump => dump.IsNull))
            throw RedisException.Refused($"this command copies whole values, which must have at most {WholeBytesMax} bytes each");
        await Task.Yield();
        return Array.ConvertAll(dumps, dump => StateOf(dump.UnlessError()));
    }

    /// <summary>As <see cref="ReadAsync"/>, but a large set may lack members that a small one lacks.</summary>
    /// <param name="deciding">The small one is among so many of the first keys.</param>
    /// <returns>Null when the values are left to <see cref="Large"/>.</returns>
    public async ValueTask<KeyState[]?> ReadSmallAsync(IReadOnlyList<EntryKey> keys, int deciding)
    {
        int bytesMax = deciding > 0 ? SmallSetBytesMax : Math.Max(2 * TransactionSteps.CopyBytesMax, CopiedBytesMax / keys.Count);
        Reply[] dumps = await RunAsync([.. keys.Select(key => new KeyStep(key, TransactionSteps.DumpRequest(key.Name, bytesMax)))]);
        await Task.Yield();
        KeyState?[] small = Array.ConvertAll(dumps, dump => dump.IsNull ? null : StateOf(dump.UnlessError()));
        if (small.OfType<KeyState>().ToArray() is var all && all.Length == keys.Count)
            return all;
        if (small.Take(deciding).OfType<KeyState>().MinBy(static one => one.Value?.Size ?? 0) is not { } smallest)
            return null;
        IEnumerable<byte[]> names = smallest.Value?.Collection?.Names ?? [];
        var parts = new Queue<Reply>(await RunAsync([.. keys.Where((_, at) => small[at] is null)
            .Select(key => new KeyStep(key, TransactionSteps.MembersRequest(key.Name, names)))]));
        await Task.Yield();
        return Array.ConvertAll(small, state => state ?? StateOf(parts.Dequeue().UnlessError()));
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    public async ValueTask CommitAsync()
    {
        if (_large is not null)
            await _large.SealAsync(Used);
        if (_hasBegun && await core.CommitAsync([], Result.Bytes, hasEffects: Effects.Count > 0) is (_, { } error))
            throw RedisException.Of(error);
    }

    /// <summary>Commits writes whose replies are not needed. It is the only call of an attempt that may share its commit.</summary>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<Reply> WriteAsync(KeyStep[] writes)
    {
        (ReadOnlyMemory<byte>? ofOtherNode, KvError? error) = await core.CommitAsync(Admit(writes), Reply.Ok.Bytes, hasEffects: false);
        return error is null ? new Reply(ofOtherNode ?? Reply.Ok.Bytes) : throw RedisException.Of(error);
    }

    /// <summary>Aborts it, unless it has committed.</summary>
    public void Dispose() => core.Dispose();

    public async ValueTask<Reply> RunAsync(EntryKey key, Request request, RespVersion resp = default) =>
        (await RunAsync([new KeyStep(key, request, resp)]))[0];

    /// <summary>Ends the attempt, and returns the error to throw.</summary>
    public RedisException Fail(RedisException error) => Failure ??= error;

    /// <summary>Ends the attempt if one of the parts of a command has failed.</summary>
    public Reply[] RequireAll(Reply[] replies) => Array.FindIndex(replies, static reply => reply.IsError) is >= 0 and var index
        ? throw Fail(RedisException.Of(replies[index]))
        : replies;

    /// <summary>The command that gives a key this value, or deletes it.</summary>
    public static Request WriteOf(EntryKey key, StoredValue? value) =>
        value is null ? Request.Of("del", key.Name.ToArray()) : GenericCommands.StoreRequest(key.Name.ToArray(), value, replaces: true);

    private static bool FitOneRound(IReadOnlyList<KeyStep> steps) => EndOfRound(steps, first: 0) == steps.Count;

    private static int EndOfRound(IReadOnlyList<KeyStep> steps, int first)
    {
        (int end, long bytes) = (first, 0);
        while (end < steps.Count && end - first < TransactionLimits.RoundCommandsMax && bytes < RoundBytesMax)
            bytes += steps[end++].Request.Bytes;
        return end;
    }

    private ValueTask<Reply[]> SendRoundAsync(IReadOnlyList<KeyStep> steps) =>
        UsesPieces || _large is not null ? LargeKeys.RunAsync(steps) : RepliesOfAsync(core.RunAsync(Admit(steps)));

    private async ValueTask<Reply[]> SendRoundsAsync(IReadOnlyList<KeyStep> steps)
    {
        // Its leaders would refuse it only after seconds of work.
        Used.UnionWith(steps.Select(static step => step.Key));
        if (Used.Count > Limits.Keys)
            throw Fail(RedisException.Of(Limits.TooManyKeys()));
        using var replies = new ReplyList(Gate);
        for (int first = 0, end; first < steps.Count; first = end)
        {
            end = EndOfRound(steps, first);
            Array.ForEach(await SendRoundAsync([.. steps.Take(first..end)]), replies.Add);
        }

        return [.. replies.Items];
    }

    // Few walks are long, so an attempt first sends its commands as they are.
    private bool MayNeedPieces(IReadOnlyList<KeyStep> steps) =>
        UsesPieces && steps.Any(static step => WalkSteps.MayBeLong(step.Request));

    private CommandStep[] Admit(IReadOnlyList<KeyStep> steps)
    {
        CommandStep[] commands = Failure is null ? new CommandStep[steps.Count] : throw Failure;
        for (int at = 0; at < commands.Length; at++)
        {
            (EntryKey key, Request request, RespVersion resp) = steps[at];
            commands[at] = new CommandStep(key, request.Parts, resp.IsThree) { Parsed = request };
            Used.Add(key);
        }

        return commands;
    }

    private async ValueTask<Reply[]> RepliesOfAsync(ValueTask<KvResult<ReadOnlyMemory<byte>[]>> call)
    {
        if (!(await call).TryGetValue(out ReadOnlyMemory<byte>[]? replies, out KvError? error))
            throw Fail(RedisException.Of(error));
        if (replies.Length > InlineStepsMax)
            await Task.Yield();
        return Array.ConvertAll(replies, static bytes => new Reply(bytes));
    }

    private KeyState StateOf(Reply dump) => TransactionSteps.StateOf(dump, valueBytesMax, Random.Shared.Next);
}
