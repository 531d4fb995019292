using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>A key as it was read.</summary>
internal sealed record KeyReading(KeyState State, EntrySnapshot Entry);

/// <summary>Reads the single values of Redis in a store with siblings. Each failure is a <see cref="RedisException"/>.</summary>
internal sealed class KeyStore(IKeyValueStore store, ResponseBudget budget, TimeProvider clock)
{
    // A read ends on an event loop of the node. Commands on larger values would delay its other work.
    private const int InlineBytesMax = 4 << 10;

    private readonly LargeReads _largeReads = new(store, budget);
    private long _siblingsReplaced;

    /// <summary>Concurrent values that commands have replaced without using them.</summary>
    public long SiblingsReplaced => Interlocked.Read(ref _siblingsReplaced);

    /// <summary>Admits the writes of large values of single keys.</summary>
    public WriteWindow LargeWrites { get; } = new(store, clock);

    public DateTimeOffset Time => clock.GetUtcNow() + ((store as ILocalNode)?.ClockCorrection ?? default);

    /// <summary>Unix milliseconds.</summary>
    public long Now => Time.ToUnixTimeMilliseconds();

    public void CountReplaced(int siblings) => Interlocked.Add(ref _siblingsReplaced, siblings);

    /// <param name="lease">Holds the memory of a large value.</param>
    /// <param name="withJson">The entry has its context, and a structured value as clients of HTTP get it.</param>
    /// <param name="objectBytes">The size of a value that is known to be large, which saves a round that finds that out.</param>
    public async ValueTask<KeyReading> ReadAsync(
        EntryKey key, RequestOptions options, ResponseLease lease, bool withJson = false, long objectBytes = 0)
    {
        options = options with
        {
            ObjectBytesMax = ResponseBudget.SmallBytes,
            WithoutContext = !withJson,
            ForCommands = !withJson,
            IsCommand = !withJson,
        };
        KvResult<EntrySnapshot> result = objectBytes > ResponseBudget.SmallBytes
            ? RequestErrors.ObjectTooLarge(objectBytes, ResponseBudget.SmallBytes)
            : await store.GetAsync(key, options);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
            result = await _largeReads.ReadAsync(key, options, large.ObjectBytes, lease, CancellationToken.None);
        EntrySnapshot entry = RedisException.Unless(result);
        Sibling? newest = StoredValue.ChosenOf(entry.Siblings);
        if (options.WithoutValues && newest?.ContentType == ContentTypes.Structured)
            return await ReadAsync(key, options with { WithoutValues = false }, lease, withJson);
        if ((newest?.Entries is null ? newest?.Value.Length : newest.ValueBytes) > InlineBytesMax || entry.Siblings.Count > 1)
            await Task.Yield();
        return new KeyReading(StateOf(StoredValue.Of(entry.Siblings), Now), entry);
    }

    /// <summary>Runs a command that only reads where its value is, so that it costs what it returns.</summary>
    /// <returns>No reply when it must run on this node: the reply is too large.</returns>
    public async ValueTask<Reply> TryRunAtOwnerAsync(KeyOperation read, ResponseLease lease)
    {
        Request request = read.Request;
        if (!read.RunsWhole && WalkSteps.IsSearch(request))
            request = WalkSteps.ShortRequest(read.Key.Name, request);
        var command = new CommandQuery(request.Parts, read.Resp.IsThree, store.Limits.ValueBytesMax, (ulong)Random.Shared.Next());
        RequestOptions options = read.Options with
        {
            ObjectBytesMax = ResponseBudget.SmallBytes,
            WithoutContext = true,
            WithoutValues = false,
            IsCommand = true,
            Part = new PartQuery { Command = command },
        };
        KvResult<EntrySnapshot> result = await store.GetAsync(read.Key, options);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
            result = await _largeReads.ReadAsync(read.Key, options, large.ObjectBytes, lease, CancellationToken.None);
        var reply = new Reply(result.Error?.Code == KvErrorCode.ObjectTooLarge
            ? default
            : RedisException.Unless(result).Part?.Effect?.Reply ?? default);
        return RedisException.IsAboutSize(reply) ? Reply.None : reply;
    }

    public KeyState StateOf(StoredValue? value, long now) =>
        new(value, now, store.Limits.ValueBytesMax) { Draw = static bound => Random.Shared.Next(bound) };
}
