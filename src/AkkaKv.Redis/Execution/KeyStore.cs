using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Execution;

/// <summary>A key as it was read.</summary>
internal sealed record KeyReading(KeyState State, EntrySnapshot Entry)
{
    /// <summary>Another node may order the commands of this key.</summary>
    public bool IsOfOtherSlot { get; init; }

    /// <summary>A text that changes with each write, and when the value expires.</summary>
    public string Version => Entry.Version;

    /// <summary>Whether a read shows that the written value is the only one, or that only later writes remain.</summary>
    /// <param name="tag">The tag of the write of <see cref="State"/>.</param>
    /// <param name="now">Unix milliseconds, after the read.</param>
    public bool IsSettledIn(IReadOnlyList<Sibling> found, string? tag, long now)
    {
        if (found.Any(sibling => sibling.Tag == tag))
            return found.Count == 1;
        long since = State.Value?.ExpiresAt is { } end && end <= now ? end : State.Now;
        return found.All(sibling => sibling.WrittenAt?.ToUnixTimeMilliseconds() >= since);
    }
}

/// <summary>Reads and writes the single values of Redis in a store with siblings. Each failure is a <see cref="RedisException"/>.</summary>
internal sealed class KeyStore(IKeyValueStore store, IStrongStore strong, ILegacyRelay relay, ResponseBudget budget, TimeProvider clock)
{
    // A read ends on an event loop of the node. Commands on larger values would delay its other work.
    private const int InlineBytesMax = 4 << 10;

    private const int ClockSkewMillisMax = 1000;

    private static readonly EntrySnapshot NoEntry = new([], null, null);

    private readonly LargeReads _largeReads = new(store, budget);
    private long _siblingsReplaced;

    /// <summary>Concurrent values that commands have replaced without using them.</summary>
    public long SiblingsReplaced => Interlocked.Read(ref _siblingsReplaced);

    /// <summary>Admits the writes of large values of single keys.</summary>
    public WriteWindow LargeWrites { get; } = new(store, clock);

    /// <summary>Null for a store without format levels.</summary>
    public IFacadeHost? Host { get; init; }

    public DateTimeOffset Time => clock.GetUtcNow() + ((store as ILocalNode)?.ClockCorrection ?? default);

    /// <summary>Unix milliseconds.</summary>
    public long Now => Time.ToUnixTimeMilliseconds();

    public void CountReplaced(int siblings) => Interlocked.Add(ref _siblingsReplaced, siblings);

    /// <param name="lease">Holds the memory of a large value.</param>
    /// <param name="withoutContext">The reading is neither written nor asked for its version.</param>
    /// <param name="withJson">The entry has a structured value as clients of HTTP get it.</param>
    public async ValueTask<KeyReading> ReadAsync(
        EntryKey key, RequestOptions options, ResponseLease lease, bool withoutContext = false, bool withJson = false)
    {
        options = options with
        {
            ObjectBytesMax = ResponseBudget.SmallBytes,
            WithoutContext = withoutContext,
            ForCommands = !withJson,
            IsCommand = !withJson,
        };
        KvResult<EntrySnapshot> result = await store.GetAsync(key, options);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
            result = await _largeReads.ReadAsync(key, options, large.ObjectBytes, lease, CancellationToken.None);
        EntrySnapshot entry = RedisException.Unless(result);
        Sibling? newest = StoredValue.ChosenOf(entry.Siblings);
        if (options.WithoutValues && newest?.ContentType == ContentTypes.Structured)
            return await ReadAsync(key, options with { WithoutValues = false }, lease, withoutContext, withJson);
        if ((newest?.Entries is null ? newest?.Value.Length : newest.ValueBytes) > InlineBytesMax || entry.Siblings.Count > 1)
            await Task.Yield();
        StoredValue? value = StoredValue.Of(entry.Siblings);
        return new KeyReading(StateOf(value, Now, hasRemains: value is null && newest is not null), entry);
    }

    /// <summary>Runs a command that only reads where its value is, so that it costs what it returns.</summary>
    /// <returns>No reply when it must run on this node: the reply is too large, or an earlier release has answered.</returns>
    public async ValueTask<Reply> TryRunAtOwnerAsync(KeyOperation read, ResponseLease lease)
    {
        Request request = read.Requests[0];
        if (!read.RunsWhole && WalkSteps.IsSearch(request) && Host is { Capabilities.Pieces: true })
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

    /// <summary>A key that was not read, for a command that overwrites it.</summary>
    public KeyReading Unread() => new(StateOf(null, Now), NoEntry);

    /// <summary>Writes a key that was not read.</summary>
    /// <returns>Null when nothing was written, because that needs the key's context.</returns>
    public ValueTask<WriteReceipt?> OverwriteAsync(EntryKey key, RequestOptions options, StoredValue? value) =>
        value is { IsStructured: false } ? PutAsync(key, options with { ReplacesOlder = true }, value.ToPut(null)) : default;

    /// <summary>Reads a key after an overwrite. One owner is not enough: it may have lost its disk and hold only the new value.</summary>
    public async ValueTask<EntrySnapshot> ReadBackAsync(EntryKey key, RequestOptions options, ResponseLease lease)
    {
        EntrySnapshot found = (await ReadAsync(key, options, lease)).Entry;
        return found.Quorum is { Overlapping: true, Got: 1, N: > 1 } ? (await ReadAsync(key, options with { R = 2 }, lease)).Entry : found;
    }

    /// <summary>Replaces the values that were read, or updates the structured one.</summary>
    public async ValueTask WriteAsync(EntryKey key, RequestOptions options, KeyReading reading)
    {
        try
        {
            // Without a context there is nothing to delete, and a delete would remove what others have written since the read.
            WriteReceipt? written = reading.State.Value is { } value ? await PutAsync(key, options, value, reading) : null;
            if (written is null && reading.Entry.Context is { } context)
                RedisException.Unless(await store.DeleteAsync(key, context, options with { IsCommand = true }));
        }
        catch (RedisException error) when (error.Refusal == KvErrorCode.UpdateFailed && !StrongNames.IsStrong(key.Bucket))
        {
            // The owner may hold a change that has not reached a quorum. An empty update spreads it, so that the next read finds it.
            await store.PutAsync(key, new Update().ToPut(), options);
            throw;
        }

        if (reading.Entry is { Siblings.Count: > 1 } conflict)
            CountReplaced(conflict.Siblings.Count - 1);
    }

    /// <summary>Writes several keys, each by itself.</summary>
    /// <param name="isMove">The first key is written last, so a failure leaves a moved element in both keys rather than in none.</param>
    public async ValueTask WriteAllAsync((EntryKey Key, KeyReading Reading)[] keys, RequestOptions options, bool isMove)
    {
        int first = isMove && keys.Length > 1 ? 1 : 0;
        await WriteTogetherAsync(keys[first..], options, hasOthers: keys.Length - first > 1);
        await WriteTogetherAsync(keys[..first], options, hasOthers: true);
    }

    public static void RequireOneRegister(UsedKey[] keys)
    {
        EntryKey first = keys[0].Key;
        if (!Array.TrueForAll(keys, used => StrongNames.ShareObject(used.Key, first)))
            throw new RedisException("CROSSSLOT Strong keys that are used together must have one database and one tag, as in {user}:a.");
    }

    /// <summary>Writes strong keys in one step, if none of them has changed since it was read.</summary>
    public async ValueTask CommitAsync(UsedKey[] keys, IEnumerable<KeyReading> readings)
    {
        RequireOneRegister(keys);
        var commit = new StrongRequest(keys[0].Key.Bucket, [.. keys.Zip(readings, StepOf)]);
        if (!RedisException.Unless(await strong.ExecuteAsync(commit)).Succeeded)
            throw RedisException.Of(RequestErrors.PreconditionFailed([]));

        static StrongStep StepOf(UsedKey used, KeyReading reading) => (reading.State.IsChanged
            ? StrongKeys.StepOf(used.Key, reading.State.Value is { } value ? value.ToPut(context: null) : null)
            : new StrongStep(StepKind.Get, used.Key.Name)) with { IfVersion = StrongKeys.VersionOf(reading.Entry.Context!) };
    }

    private async ValueTask WriteTogetherAsync((EntryKey Key, KeyReading Reading)[] keys, RequestOptions options, bool hasOthers)
    {
        try
        {
            await Task.WhenAll(keys.Select(one => WriteAsync(one.Key, options, one.Reading).AsTask()));
        }
        catch (RedisException error) when (hasOthers)
        {
            throw RedisException.OfStep(error);
        }
    }

    public KeyState StateOf(StoredValue? value, long now, bool hasRemains = false) => new(value, now, store.Limits.ValueBytesMax)
    {
        HasRemains = hasRemains,
        HasOlderPeer = relay.HasPeerWithoutStructures,
        RefusesStreams = Host is { Capabilities.Primaries: false },
        Draw = static bound => Random.Shared.Next(bound),
    };

    private async ValueTask<WriteReceipt?> PutAsync(EntryKey key, RequestOptions options, StoredValue value, KeyReading reading)
    {
        (StoredValue? read, CausalContext? context) = (reading.State.Read, reading.Entry.Context);
        bool mayUpdate = value.IsStructured && reading.Entry.Siblings.Count == (read is null ? 0 : 1) && !StrongNames.IsStrong(key.Bucket);
        if (value.IsStructured && value.Size > InlineBytesMax)
            await Task.Yield();
        if (mayUpdate && value.ChangesFrom(read, context is not null, store.Limits.ValueBytesMax) is { } changes)
        {
            // If the key expires before the update arrives, it must not come back as a lasting one. So the update repeats the expiry,
            // unless that could undo a change by another primary.
            ReadOnlyMemory<byte> update = UpdateWriter.JsonOf(changes);
            var put = new PutRequest(update, ContentTypes.Update, context, reading.IsOfOtherSlot ? null : value.ExpiryTime());
            try
            {
                return await PutAsync(key, options, put);
            }
            catch (RedisException error) when (error.Refusal == KvErrorCode.UpdateFailed
                && read?.ExpiresAt is { } end && end < Now + ClockSkewMillisMax && end != value.ExpiresAt)
            {
                // The value has just expired by the owner's clock, but the command has prolonged it in time by this one.
            }
        }

        return await PutAsync(key, options, value.ToPut(context));
    }

    // Null when the value has expired meanwhile, or when it would be one sibling too many without a context.
    private async ValueTask<WriteReceipt?> PutAsync(EntryKey key, RequestOptions options, PutRequest put)
    {
        KvResult<WriteReceipt> result = await store.PutAsync(key, put, options with { WithoutContext = true, IsCommand = true });
        return result.Error?.Code switch
        {
            KvErrorCode.InvalidMetadata when put.ExpiresAt?.ToUnixTimeMilliseconds() <= Now => null,
            KvErrorCode.TooManySiblings when options.ReplacesOlder => null,
            _ => RedisException.Unless(result),
        };
    }
}
