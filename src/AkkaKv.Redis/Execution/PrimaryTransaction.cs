using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Execution;

/// <summary>A transaction at the primaries of its keys. See ADR 99.</summary>
/// <remarks>
/// A script would pay a round trip for each command. So it gets copies of the small values that it holds, and runs their commands here.
/// Those that have changed a copy run again at the primary, with the next step for that key or with the commit.
/// </remarks>
/// <param name="declared">The first step takes all of them. Further keys are added, for the next attempt.</param>
internal sealed class PrimaryTransaction(ICommandTransaction core, HashSet<EntryKey> declared, int valueBytesMax) : KeyTransaction
{
    private const int CopyBytesMax = TransactionSteps.CopyBytesMax;
    private const int UnsentCommandsMax = 256;
    private const int UnsentCommandBytesMax = 32 << 10;

    // The primaries keep the changes in memory until the commit.
    private const long WrittenBytesMax = 128 << 20;

    // A reply ends on an event loop. More work would delay its other clients.
    private const int InlineStepsMax = 64;

    // A primary looks up the members of such a set within some milliseconds.
    private const int SmallSetBytesMax = 256 << 10;

    // A null copy is a value that stays at its primary.
    private readonly Dictionary<EntryKey, Copy?> _copies = [];
    private readonly HashSet<EntryKey> _used = [];
    private long _writtenBytes;
    private bool _hasBegun;

    /// <summary>Its client chooses each command from the replies so far.</summary>
    public bool CopiesValues { get; init; }

    public override IEnumerable<EntryKey> Keys => _used;

    /// <summary>Bounds a value that a command needs as a whole.</summary>
    private long WholeBytesMax => valueBytesMax + (7L << 20);

    public override async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        Admit(steps);
        if (steps.Count == 0 && (_hasBegun || !CopiesValues || declared.Count == 0))
            return [];
        if (steps is [var only] && _copies.GetValueOrDefault(only.Key) is { Unsent.Count: < UnsentCommandsMax } copy
            && only.Request.Bytes <= UnsentCommandBytesMax && RunsAlike(only.Request))
            return [copy.Run(only)];

        List<CommandStep> sent = [];
        foreach (KeyStep step in steps)
        {
            if (_copies.GetValueOrDefault(step.Key) is not { } outdated)
                continue;
            sent.AddRange(outdated.Unsent);
            _copies[step.Key] = null;
        }

        int first = sent.Count;
        sent.AddRange(steps.Select(CommandOf));
        foreach (EntryKey key in (_hasBegun ? steps.Select(static step => step.Key) : declared).Where(key => _copies.TryAdd(key, null)))
            sent.Add(new CommandStep(key, CopiesValues ? TransactionSteps.DumpRequest(key.Name, CopyBytesMax).Parts : null));
        _hasBegun = true;
        Reply[] replies = await RepliesOfAsync(core.RunAsync(sent));
        RequireAll(replies[..first]);
        for (int at = first + steps.Count; at < sent.Count && CopiesValues; at++)
            _copies[sent[at].Key] = replies[at] is { IsNull: false, IsError: false } dump ? new Copy(dump, this) : null;
        return replies[first..(first + steps.Count)];
    }

    public override async ValueTask<Reply[]> RunLastAsync(IReadOnlyList<KeyStep> steps)
    {
        if (_hasBegun || steps.Count == 0 || steps.Any(step => !SharesObject(step.Key, steps[0].Key)))
            return await RunAsync(steps);
        return await RepliesOfAsync(core.ExecuteAsync([.. steps.Select(CommandOf)]));
    }

    public override async ValueTask<string[]> VersionsAsync(IReadOnlyList<EntryKey> keys, bool isLast)
    {
        KeyStep[] steps = [.. keys.Select(static key => new KeyStep(key, Request.Of(TransactionSteps.VersionName, key.Name.ToArray())))];
        return Array.ConvertAll(await (isLast ? RunLastAsync(steps) : RunAsync(steps)), static version => version.Text);
    }

    public override async ValueTask<KeyState[]> ReadAsync(IReadOnlyList<EntryKey> keys)
    {
        Reply[] dumps = await RunAsync([.. keys.Select(key => new KeyStep(key, TransactionSteps.DumpRequest(key.Name, WholeBytesMax)))]);
        if (Array.Exists(dumps, static dump => dump.IsNull))
            throw new RedisException($"ERR this command copies whole values, which must have at most {WholeBytesMax} bytes each");
        await Task.Yield();
        return Array.ConvertAll(dumps, dump => StateOf(dump.UnlessError()));
    }

    public override async ValueTask<KeyState[]> ReadCommonAsync(IReadOnlyList<EntryKey> keys, int deciding)
    {
        Reply[] dumps = await RunAsync([.. keys.Select(key => new KeyStep(key, TransactionSteps.DumpRequest(key.Name, SmallSetBytesMax)))]);
        await Task.Yield();
        KeyState?[] small = Array.ConvertAll(dumps, dump => dump.IsNull ? null : StateOf(dump.UnlessError()));
        if (small.Take(deciding).OfType<KeyState>().MinBy(static one => one.Value?.Size ?? 0) is not { } smallest)
            return await ReadAsync(keys);
        IEnumerable<byte[]> names = smallest.Value?.Collection?.Names ?? [];
        var parts = new Queue<Reply>(await RunAsync([.. keys.Where((_, at) => small[at] is null)
            .Select(key => new KeyStep(key, TransactionSteps.MembersRequest(key.Name, names)))]));
        await Task.Yield();
        return Array.ConvertAll(small, state => state ?? StateOf(parts.Dequeue().UnlessError()));
    }

    public override async ValueTask CommitAsync()
    {
        if (_hasBegun
            && await core.CommitAsync([.. _copies.Values.SelectMany(static copy => copy?.Unsent ?? [])], [.. _used]) is { } error)
            throw RedisException.Of(error);
    }

    public override void Dispose() => core.Dispose();

    private static CommandStep CommandOf(KeyStep step) => new(step.Key, step.Request.Parts, step.Resp.IsThree);

    private static bool SharesObject(EntryKey one, EntryKey other) => one == other || (one.Bucket == other.Bucket
        && StrongNames.IsStrong(one.Bucket)
        && StrongNames.RegisterOf(one.Name.Span).SequenceEqual(StrongNames.RegisterOf(other.Name.Span)));

    // The others depend on chance, or on how the value is stored.
    private static bool RunsAlike(Request request) =>
        request.Name is not ("spop" or "memory" or "hscan" or "sscan" or "zscan" or TransactionSteps.VersionName);

    private void Admit(IReadOnlyList<KeyStep> steps)
    {
        foreach ((EntryKey key, Request request, _) in steps)
        {
            _writtenBytes += KeyCommand.ByName.GetValueOrDefault(request.Name) is { Writes: true } ? request.Bytes : 0;
            if (_used.Add(key))
                declared.Add(key);
        }

        if (_writtenBytes > WrittenBytesMax)
            Fail(new RedisException($"ERR the writes of a transaction must have at most {WrittenBytesMax} bytes. Nothing was changed."));
        if (Failure is { } failure)
            throw failure;
    }

    private async ValueTask<Reply[]> RepliesOfAsync(ValueTask<KvResult<ReadOnlyMemory<byte>[]>> call)
    {
        if (!(await call).TryGetValue(out ReadOnlyMemory<byte>[]? replies, out KvError? error))
            throw Fail(RedisException.Of(error));
        if (replies.Length > InlineStepsMax)
            await Task.Yield();
        return Array.ConvertAll(replies, static bytes => new Reply(bytes));
    }

    private KeyState StateOf(Reply dump)
    {
        (StoredValue? value, long now) = TransactionSteps.Load(dump);
        return new KeyState(value, now, valueBytesMax) { IsOrdered = true, HasLargeStructures = true, Draw = Random.Shared.Next };
    }

    // Most declared keys are never used, so a copy is decoded by its first command.
    private sealed class Copy(Reply dump, PrimaryTransaction owner)
    {
        private KeyState? _state;

        public List<CommandStep> Unsent { get; } = [];

        public Reply Run(KeyStep step)
        {
            StoredValue? before = (_state ??= owner.StateOf(dump)).Value;
            _state.Resp = step.Resp;
            Reply reply = KeyCommand.ByName[step.Request.Name].Apply(_state, step.Request);
            if (!ReferenceEquals(before, _state.Value))
                Unsent.Add(CommandOf(step));
            return reply;
        }
    }
}
