using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Legacy;

/// <summary>Writes the results of commands that the node of a slot has run. Each failure is a <see cref="RedisException"/>.</summary>
internal sealed class KeyWriter(KeyStore reader, IKeyValueStore store, IStrongStore strong)
{
    private const int ClockSkewMillisMax = 1000;

    /// <summary>Whether a read shows that the written value is the only one, or that only later writes remain.</summary>
    /// <param name="tag">The tag of the write of <paramref name="written"/>.</param>
    /// <param name="now">Unix milliseconds, after the read.</param>
    public static bool IsSettledIn(KeyState written, IReadOnlyList<Sibling> found, string? tag, long now)
    {
        if (found.Any(sibling => sibling.Tag == tag))
            return found.Count == 1;
        long since = written.Value?.ExpiresAt is { } end && end <= now ? end : written.Now;
        return found.All(sibling => sibling.WrittenAt?.ToUnixTimeMilliseconds() >= since);
    }

    /// <summary>Writes a key that was not read.</summary>
    /// <returns>Null when nothing was written, because that needs the key's context.</returns>
    public ValueTask<WriteReceipt?> OverwriteAsync(EntryKey key, RequestOptions options, StoredValue? value) =>
        value is { IsStructured: false } ? PutAsync(key, options with { ReplacesOlder = true }, value.ToPut(null)) : default;

    /// <summary>Reads a key after an overwrite. One owner is not enough: it may have lost its disk and hold only the new value.</summary>
    public async ValueTask<EntrySnapshot> ReadBackAsync(EntryKey key, RequestOptions options, ResponseLease lease)
    {
        EntrySnapshot found = (await reader.ReadAsync(key, options, lease)).Entry;
        return found.Quorum is { Overlapping: true, Got: 1, N: > 1 }
            ? (await reader.ReadAsync(key, options with { R = 2 }, lease)).Entry
            : found;
    }

    /// <summary>Replaces the values that were read, or updates the structured one.</summary>
    /// <param name="isOfOtherSlot">Another node may order the commands of this key.</param>
    public async ValueTask WriteAsync(EntryKey key, RequestOptions options, KeyReading reading, bool isOfOtherSlot = false)
    {
        try
        {
            // Without a context there is nothing to delete, and a delete would remove what others have written since the read.
            WriteReceipt? written = reading.State.Value is null ? null : await PutAsync(key, options, reading, isOfOtherSlot);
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
            reader.CountReplaced(conflict.Siblings.Count - 1);
    }

    /// <summary>Writes the changed keys of an operation, each by itself.</summary>
    /// <remarks>A single command writes the first one last, so a failure leaves a moved element in both keys rather than in none.</remarks>
    public async ValueTask WriteAllAsync(KeyOperation operation, IEnumerable<KeyReading> readings)
    {
        (UsedKey, KeyReading)[] changed = [.. operation.Keys.Zip(readings).Where(static one => one.Second.State.IsChanged)];
        int first = !operation.IsTransaction && changed.Length > 1 ? 1 : 0;
        await WriteTogetherAsync(operation, changed[first..], hasOthers: changed.Length - first > 1);
        await WriteTogetherAsync(operation, changed[..first], hasOthers: true);
    }

    /// <summary>Writes strong keys in one step, if none of them has changed since it was read.</summary>
    public async ValueTask CommitAsync(UsedKey[] keys, IEnumerable<KeyReading> readings)
    {
        if (!Array.TrueForAll(keys, used => StrongNames.ShareObject(used.Key, keys[0].Key)))
            throw new RedisException("CROSSSLOT Strong keys that are used together must have one database and one tag, as in {user}:a.");
        var commit = new StrongRequest(keys[0].Key.Bucket, [.. keys.Zip(readings, StepOf)]);
        if (!RedisException.Unless(await strong.ExecuteAsync(commit)).Succeeded)
            throw RedisException.Of(RequestErrors.PreconditionFailed([]));

        static StrongStep StepOf(UsedKey used, KeyReading reading) => (reading.State.IsChanged
            ? StrongKeys.StepOf(used.Key, reading.State.Value is { } value ? value.ToPut(context: null) : null)
            : new StrongStep(StepKind.Get, used.Key.Name)) with { IfVersion = StrongKeys.VersionOf(reading.Entry.Context!) };
    }

    private async ValueTask WriteTogetherAsync(KeyOperation operation, (UsedKey Used, KeyReading Reading)[] keys, bool hasOthers)
    {
        int slot = HashSlot.Of(operation.Key.Name.Span);
        try
        {
            await Task.WhenAll(keys.Select(one =>
                WriteAsync(one.Used.Key, operation.Options, one.Reading, HashSlot.Of(one.Used.Key.Name.Span) != slot).AsTask()));
        }
        catch (RedisException error) when (hasOthers)
        {
            throw RedisException.OfStep(error);
        }
    }

    private async ValueTask<WriteReceipt?> PutAsync(EntryKey key, RequestOptions options, KeyReading reading, bool isOfOtherSlot)
    {
        (StoredValue value, StoredValue? read, CausalContext? context) = (reading.State.Value!, reading.State.Read, reading.Entry.Context);
        bool mayUpdate = value.IsStructured && reading.Entry.Siblings.Count == (read is null ? 0 : 1) && !StrongNames.IsStrong(key.Bucket);
        if (value.IsStructured && value.Size > KeyStore.InlineBytesMax)
            await Task.Yield();
        if (mayUpdate && value.ChangesFrom(read, context is not null, store.Limits.ValueBytesMax) is { } changes)
        {
            // If the key expires before the update arrives, it must not come back as a lasting one. So the update repeats the expiry,
            // unless that could undo a change by another primary.
            ReadOnlyMemory<byte> update = UpdateWriter.JsonOf(changes);
            var put = new PutRequest(update, ContentTypes.Update, context, isOfOtherSlot ? null : value.ExpiryTime());
            try
            {
                return await PutAsync(key, options, put);
            }
            catch (RedisException error) when (error.Refusal == KvErrorCode.UpdateFailed
                && read?.ExpiresAt is { } end && end < reader.Now + ClockSkewMillisMax && end != value.ExpiresAt)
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
            KvErrorCode.InvalidMetadata when put.ExpiresAt?.ToUnixTimeMilliseconds() <= reader.Now => null,
            KvErrorCode.TooManySiblings when options.ReplacesOlder => null,
            _ => RedisException.Unless(result),
        };
    }
}
