using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Execution;

/// <summary>A transaction at the primaries of its keys. See ADR 99.</summary>
/// <remarks>
/// A script would pay a round trip for each command. So it gets copies of the small values that it holds, and runs their commands here.
/// Those that have changed a copy run again at the primary, with the next step for that key or with the commit. Writes whose
/// replies are not needed travel the same way.
/// </remarks>
/// <param name="declared">The first step takes all of them.</param>
internal sealed class PrimaryTransaction(ICommandTransaction core, IReadOnlyCollection<EntryKey> declared, int valueBytesMax)
    : KeyTransaction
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

    private readonly Dictionary<EntryKey, HeldKey> _keys = [];
    private readonly HashSet<EntryKey> _used = [];

    // The keys that no step has asked for yet.
    private readonly List<HeldKey> _untaken = [];

    // The keys with unsent writes, in the order of the first ones. Blocked clients are served in that order.
    private readonly List<HeldKey> _unsent = [];
    private bool _hasBegun;

    /// <summary>Its client chooses each command from the replies so far.</summary>
    public bool CopiesValues { get; init; }

    /// <summary>Its caller repeats it without deferred writes after a refusal, so that the client gets each error in its place.</summary>
    public bool DefersWrites { get; init; }

    /// <summary>Gets the key of each command.</summary>
    public HashSet<EntryKey>? KeyLog { get; set; }

    /// <summary>It has the commands of an earlier transaction that shares its commit.</summary>
    public bool IsShared { get; set; }

    public long WrittenBytes { get; private set; }

    /// <inheritdoc cref="ICommandTransaction.IsObserved"/>
    public bool IsObserved => core.IsObserved;

    public override IEnumerable<EntryKey> Keys => _used;

    /// <summary>Bounds a value that a command needs as a whole.</summary>
    private long WholeBytesMax => valueBytesMax + (7L << 20);

    /// <summary>Takes the declared keys before the first command.</summary>
    public async ValueTask BeginAsync()
    {
        if (declared.Count > 0)
            await SendAsync([]);
    }

    /// <summary>Takes the keys of deferred writes. Only then does <see cref="IsObserved"/> cover them.</summary>
    public async ValueTask TakeKeysAsync()
    {
        if (_untaken.Count > 0)
            await SendAsync([]);
    }

    public override async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        Admit(steps);
        return RunOnCopies(steps) ? [.. steps.Select(RunOnCopy)] : await SendAsync(steps);
    }

    // A copy shows that a write changes nothing, which saves its intent.
    public override bool TryDefer(IReadOnlyList<KeyStep> steps)
    {
        if (!DefersWrites || !_hasBegun || _untaken.Count + steps.Count > UnsentCommandsMax || !steps.All(MayWait) || RunOnCopies(steps))
            return false;
        Admit(steps);
        foreach (KeyStep step in steps)
        {
            HeldKey key = HeldKeyOf(step.Key);
            Postpone(key, step);
            key.Dump = null;
        }

        return true;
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
            throw RedisException.Refused($"this command copies whole values, which must have at most {WholeBytesMax} bytes each");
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
        await TakeKeysAsync();
        if (_hasBegun && await core.CommitAsync([.. _unsent.SelectMany(static key => key.Unsent)], [.. _used]) is { } error)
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

    private bool MayWait(KeyStep step) =>
        step.Request.Bytes <= UnsentCommandBytesMax && _keys.GetValueOrDefault(step.Key) is not { Unsent.Count: >= UnsentCommandsMax };

    private bool RunOnCopies(IReadOnlyList<KeyStep> steps) => steps.Count <= InlineStepsMax
        && steps.All(step => _keys.GetValueOrDefault(step.Key) is { Dump: not null } && MayWait(step) && RunsAlike(step.Request));

    private Reply RunOnCopy(KeyStep step)
    {
        HeldKey key = _keys[step.Key];
        KeyState copy = key.Copy ??= StateOf(key.Dump!.Value);
        (StoredValue? before, copy.Resp) = (copy.Value, step.Resp);
        Reply reply = KeyCommand.ByName[step.Request.Name].ApplyOrRefuse(copy, step.Request);
        if (!ReferenceEquals(before, copy.Value))
            Postpone(key, step);
        return reply;
    }

    private void Postpone(HeldKey key, KeyStep write)
    {
        if (key.Unsent.Count == 0)
            _unsent.Add(key);
        key.Unsent.Add(CommandOf(write));
    }

    private HeldKey HeldKeyOf(EntryKey name)
    {
        if (!_keys.TryGetValue(name, out HeldKey? key))
            _untaken.Add(key = _keys[name] = new HeldKey(name));
        return key;
    }

    // One round has the unsent writes of its keys, then its steps, and then a request for a copy of each new key.
    private async ValueTask<Reply[]> SendAsync(IReadOnlyList<KeyStep> steps)
    {
        HeldKey[] named = [.. steps.Select(static step => step.Key).Concat(_hasBegun ? [] : declared).Select(HeldKeyOf)];
        HeldKey[] taken = [.. _untaken];
        List<CommandStep> sent = [];
        Array.ForEach(named, static key => key.Dump = null);
        foreach (HeldKey key in IsObserved ? _unsent : taken.Concat(named))
        {
            sent.AddRange(key.Unsent);
            key.Unsent.Clear();
        }

        (int first, _hasBegun) = (sent.Count, true);
        _untaken.Clear();
        _unsent.RemoveAll(static key => key.Unsent.Count == 0);
        sent.AddRange(steps.Select(CommandOf));
        foreach (HeldKey key in taken)
            sent.Add(new CommandStep(key.Name, CopiesValues ? TransactionSteps.DumpRequest(key.Name.Name, CopyBytesMax).Parts : null));
        Reply[] replies = await RepliesOfAsync(core.RunAsync(sent));
        if (Array.FindIndex(replies, 0, first, static reply => reply.IsError) is >= 0 and var refused)
            throw Fail(RedisException.Of(TransactionErrors.Refused(replies[refused].Text)));
        for (int at = 0; at < taken.Length && CopiesValues; at++)
        {
            if (replies[first + steps.Count + at] is { IsNull: false, IsError: false } dump)
                taken[at].Dump = dump;
        }

        return replies[first..(first + steps.Count)];
    }

    private void Admit(IReadOnlyList<KeyStep> steps)
    {
        foreach ((EntryKey key, Request request, _) in steps)
        {
            WrittenBytes += KeyCommand.ByName.GetValueOrDefault(request.Name) is { Writes: true } ? request.Bytes : 0;
            _used.Add(key);
            KeyLog?.Add(key);
        }

        if (WrittenBytes > WrittenBytesMax)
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

    private sealed class HeldKey(EntryKey name)
    {
        public EntryKey Name => name;

        /// <summary>Null when its commands must run at its primary.</summary>
        public Reply? Dump { get; set; }

        /// <summary>The first command decodes the dump, because many declared keys are never used.</summary>
        public KeyState? Copy { get; set; }

        public List<CommandStep> Unsent { get; } = [];
    }
}
